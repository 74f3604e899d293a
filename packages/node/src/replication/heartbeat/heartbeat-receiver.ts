// The receiving side of the heartbeats between two nodes: which groups a peer leads here, and which of them this node cannot confirm.
import {
  type DirId,
  type GroupId,
  type LedGroup,
  limits,
  type HeartbeatAnswer,
  type PairHeartbeat,
} from '@quorate/protocol'
import { AGE_UNKNOWN } from './led-groups.ts'
import { FirstCommits } from './first-commits.ts'
import { IDLE_GRACE_MS } from './heartbeat-sender.ts'
import { validateLedGroup, PeerFault } from './message-validation.ts'
import type { DeferredInput, QuiescibleReplica } from './quiescible-replica.ts'

/** A group of a peer's led set, as this node follows it. */
interface FollowedGroup {
  readonly led: LedGroup
  readonly from: SenderState
  /** Commit index that the newest heartbeat gave, at most what this replica is known to hold. */
  commitIndex: number
  /** True if more may be committed than this replica is known to hold; then the age of a stale read is unknown. */
  capped: boolean
  /** Sequence of the newest heartbeat with which the replica was stepped. */
  stepped: number
}

interface SenderState {
  readonly peer: DirId
  readonly boot: number
  setNumber: number
  set: Map<GroupId, FollowedGroup>
  /** Groups of the set that are stepped at every heartbeat, because their replicas do not follow its leader, or not yet. */
  readonly unquiesced: Set<FollowedGroup>
  /** Sequence of the newest heartbeat handled in this boot of the peer. */
  sequence: number
  /** Sequence of the newest heartbeat that spoke of the set known here, and the time it came. */
  receivedSequence: number
  receivedAt: number
  /** How much longer than usual the peer may take for its next heartbeat, as the newest one said. */
  idleGraceMs: number
  /** Nothing came for the shortest election timeout, so that every group runs its own election timer. */
  silent: boolean
  /**
   * When the heartbeat of this node left that the peer's newest one answers; null if it was of another boot or is forgotten. `confirmedAge`
   * came with the peer's newest one.
   */
  answeredSentAt: number | null
  confirmedAge: number
}

export interface ReceiverDeps {
  readonly replicaOf: (group: GroupId) => QuiescibleReplica | undefined
  /** Monotonic ms. */
  readonly now: () => number
  /** Returns when this node's heartbeat of that sequence left for the peer; null if it was of another boot or is forgotten. */
  readonly sentAt: (peer: DirId, boot: number, sequence: number) => number | null
  /** True if, by the shard map, the peer hosts that replica. A peer may speak only for its own replicas (F4). */
  readonly hosts: (peer: DirId, group: GroupId, replica: number) => boolean
  /** Lets the replica run its own election timer again. */
  readonly startTicking: (replica: QuiescibleReplica) => void
}

/**
 * One per node. An answer names exceptions: the groups of the peer's set that it does not confirm. These are groups that this node does not
 * host under the incarnation named, or has condemned, or whose durable term is another one.
 *
 * A group is *quiet* while its replica follows the set's leader in the set's term: heartbeats without news do not step it. Before any other
 * step the replica is stepped with the newest heartbeat, at the time it came (`missed`), so that votes, election timers and leases are
 * those of a replica that was stepped with every heartbeat.
 */
export class HeartbeatReceiver {
  readonly #senders = new Map<DirId, SenderState>()
  readonly #quiesced = new Map<GroupId, FollowedGroup>()
  readonly #deps: ReceiverDeps
  readonly #firstCommits = new FirstCommits()

  constructor(deps: ReceiverDeps) {
    this.#deps = deps
  }

  /** Returns the newest sequence heard from the peer, and the boot of the peer that sent it. */
  newest(peer: DirId): { readonly answers: number; readonly answersBoot: number } {
    const sender = this.#senders.get(peer)
    return sender === undefined
      ? { answers: 0, answersBoot: 0 }
      : { answers: sender.sequence, answersBoot: sender.boot }
  }

  /**
   * Handles a heartbeat and returns its answer; null for one that was repeated or overtaken, which changes nothing. Throws a `PeerFault`
   * for what no correct peer sends.
   */
  receive(
    peer: DirId,
    boot: number,
    heartbeat: PairHeartbeat,
    own: Pick<HeartbeatAnswer, 'wallMs' | 'eligibility'>,
  ): HeartbeatAnswer | null {
    let sender = this.#senders.get(peer)
    if (sender === undefined || sender.boot !== boot) {
      if (sender !== undefined) this.lost(peer)
      sender = newSenderState(peer, boot)
      this.#senders.set(peer, sender)
    }
    if (heartbeat.sequence <= sender.sequence) return null
    sender.sequence = heartbeat.sequence
    if (heartbeat.ledSet !== null) this.#setChanged(sender, heartbeat.setNumber, heartbeat.ledSet)
    const answer = (setNumber: number, exceptions: readonly GroupId[]): HeartbeatAnswer => ({
      type: 'heartbeatAnswer',
      boot,
      sequence: heartbeat.sequence,
      wallMs: own.wallMs,
      eligibility: own.eligibility,
      setNumber,
      exceptions,
    })
    // The heartbeat speaks of a set that was lost on the way. The answer names the set known here, so that the peer sends the new one
    // again.
    if (sender.setNumber !== heartbeat.setNumber) return answer(Math.max(sender.setNumber, 0), [])
    sender.answeredSentAt = this.#deps.sentAt(peer, heartbeat.answersBoot, heartbeat.answers)
    sender.confirmedAge = heartbeat.confirmedAge
    sender.idleGraceMs = heartbeat.idle ? IDLE_GRACE_MS : 0
    return answer(sender.setNumber, this.#applyHeartbeat(sender, heartbeat.commits))
  }

  /** Tells the replicas of all groups that the peer led that their leader may be gone: the peer closed or rebooted. */
  lost(peer: DirId): void {
    const sender = this.#senders.get(peer)
    if (sender === undefined) return
    sender.idleGraceMs = 0
    for (const following of sender.set.values()) this.#leaderLost(following)
    this.#senders.delete(peer)
  }

  /** Called when the replica's term, role, leader, condition or existence changed: the next heartbeat steps it again. */
  changed(group: GroupId): void {
    const following = this.#quiesced.get(group)
    if (following === undefined) return
    // An answer has confirmed the newest heartbeat to the leader, so the replica must know of it before anything else happens to it.
    if (following.from.receivedSequence > following.stepped) this.#deps.replicaOf(group)?.catchUp()
    this.#unquiesce(following)
  }

  /** Returns the newest heartbeat of the leader's node if the replica was not stepped with it yet, else null. */
  missed(group: GroupId): DeferredInput | null {
    const following = this.#quiesced.get(group)
    if (following === undefined || following.from.receivedSequence <= following.stepped) return null
    const { led, from } = following
    following.stepped = from.receivedSequence
    // A new commit index steps the replica when it comes, so that none is missed.
    return {
      input: { type: 'heartbeat', from: led.leader, term: led.term, commitIndex: 0 },
      at: Math.min(this.#deps.now(), from.receivedAt + from.idleGraceMs),
    }
  }

  /** True while the leader's node was heard within the shortest election timeout: the replica's own timer need not run. */
  isQuiesced(group: GroupId): boolean {
    const following = this.#quiesced.get(group)
    return following !== undefined && !following.from.silent
  }

  /**
   * Called at every tick. When a node has fallen silent, the groups that it led run their own election timers, counted from when it was
   * last heard.
   */
  checkTimeouts(): void {
    const { now, replicaOf, startTicking } = this.#deps
    for (const sender of this.#senders.values()) {
      if (sender.silent || now() - sender.receivedAt < limits.electionTimeoutMsMin + sender.idleGraceMs)
        continue
      sender.silent = true
      for (const following of sender.set.values()) {
        const { group } = following.led
        const replica = replicaOf(group)
        if (replica === undefined || this.#quiesced.get(group) !== following) continue
        replica.catchUp()
        startTicking(replica)
      }
    }
  }

  /**
   * Returns an upper bound in ms for the age of the state at `appliedIndex`, from what the leader's node last said; null if the age is
   * unknown (docs/internals/time.md, "The age of a stale read").
   */
  staleAge(group: GroupId, appliedIndex: number): number | null {
    const following = this.#quiesced.get(group)
    if (following === undefined || following.capped || appliedIndex < following.commitIndex) return null
    const { answeredSentAt, confirmedAge } = following.from
    if (answeredSentAt === null || confirmedAge === AGE_UNKNOWN) return null
    return this.#deps.now() - answeredSentAt + confirmedAge
  }

  /** True if the replica has applied all that was committed at some moment since this process started. */
  hasCaughtUp(incarnation: number, appliedIndex: number): boolean {
    return this.#firstCommits.reached(incarnation, appliedIndex)
  }

  /** Steps the groups that are not quiet, and those with a new commit index. Returns the exceptions of the set. */
  #applyHeartbeat(sender: SenderState, commits: PairHeartbeat['commits']): GroupId[] {
    sender.receivedSequence = sender.sequence
    sender.receivedAt = this.#deps.now()
    sender.silent = false
    for (const { group, commitIndex, capped } of commits) {
      const following = sender.set.get(group)
      if (following === undefined) continue
      following.commitIndex = commitIndex
      following.capped = capped
      if (this.#quiesced.get(group) !== following) continue
      this.#noteCommit(following)
      const replica = this.#deps.replicaOf(group)
      if (replica === undefined || commitIndex <= replica.raft.commitIndex) continue
      // The step below is for this heartbeat, so that it is not missed.
      following.stepped = sender.receivedSequence
      this.#unquiesce(following)
    }
    const exceptions: GroupId[] = []
    for (const following of sender.unquiesced)
      if (!this.#step(following)) exceptions.push(following.led.group)
    return exceptions
  }

  #unquiesce(following: FollowedGroup): void {
    const { group } = following.led
    if (this.#quiesced.get(group) !== following) return
    this.#quiesced.delete(group)
    following.from.unquiesced.add(following)
  }

  /** Steps a replica with the heartbeat. Returns true if this confirms the group: same incarnation, and the same term, durable here. */
  #step(following: FollowedGroup): boolean {
    const { led, from, commitIndex } = following
    const replica = this.#deps.replicaOf(led.group)
    if (replica === undefined || replica.incarnation !== led.receiver || isMuted(replica)) return false
    if (!this.#deps.hosts(from.peer, led.group, led.leader)) return false
    const { installing, raft } = replica
    const fault = validateLedGroup(raft, led.leader, led.term, commitIndex)
    if (fault !== null) throw new PeerFault(fault)
    replica.step({
      type: 'heartbeat',
      from: led.leader,
      term: led.term,
      commitIndex: installing ? 0 : commitIndex,
    })
    // The step may have condemned the replica, which then confirms nothing.
    if (raft.currentTerm !== led.term || raft.durableTerm !== led.term || isMuted(replica)) return false
    if (raft.role === 'follower' && raft.leader === led.leader && !installing) {
      following.stepped = from.receivedSequence
      from.unquiesced.delete(following)
      this.#quiesced.set(led.group, following)
      this.#noteCommit(following)
    }
    return true
  }

  /** Called only for a group whose replica follows the leader: another leader's commit index may be of an earlier term. */
  #noteCommit({ led, commitIndex, capped }: FollowedGroup): void {
    if (!capped) this.#firstCommits.record(led.receiver, commitIndex)
  }

  #setChanged(sender: SenderState, setNumber: number, set: readonly LedGroup[]): void {
    if (setNumber === sender.setNumber) return
    const before = sender.set
    sender.setNumber = setNumber
    sender.set = new Map()
    for (const led of set) {
      const known = before.get(led.group)
      if (known !== undefined && sameLed(known.led, led)) {
        sender.set.set(led.group, known)
        continue
      }
      const following = { led, from: sender, commitIndex: 0, capped: true, stepped: 0 }
      sender.set.set(led.group, following)
      sender.unquiesced.add(following)
    }
    for (const following of before.values()) {
      const now = sender.set.get(following.led.group)
      if (now === following) continue
      if (now?.led.leader !== following.led.leader) this.#leaderLost(following)
      this.#forget(following)
    }
  }

  #leaderLost(following: FollowedGroup): void {
    const { led } = following
    const replica = this.#deps.replicaOf(led.group)
    if (replica?.incarnation === led.receiver) replica.step({ type: 'leaderLost', from: led.leader })
    this.#forget(following)
  }

  /** Forgets a group of the set, after its replica was stepped with the heartbeat that it missed. */
  #forget(following: FollowedGroup): void {
    const { group } = following.led
    if (this.#quiesced.get(group) === following) {
      this.#deps.replicaOf(group)?.catchUp()
      this.#quiesced.delete(group)
    }
    following.from.unquiesced.delete(following)
  }
}

const newSenderState = (peer: DirId, boot: number): SenderState => ({
  peer,
  boot,
  setNumber: -1,
  set: new Map(),
  unquiesced: new Set(),
  sequence: 0,
  receivedSequence: 0,
  receivedAt: -Infinity,
  idleGraceMs: 0,
  silent: false,
  answeredSentAt: null,
  confirmedAge: AGE_UNKNOWN,
})

/** True if the replica is condemned or removed: it says nothing, not even that it heard a heartbeat. */
const isMuted = ({ condition }: QuiescibleReplica): boolean =>
  condition === 'condemned' || condition === 'removed'

const sameLed = (left: LedGroup, right: LedGroup): boolean =>
  left.term === right.term && left.leader === right.leader && left.receiver === right.receiver
