// The receiving side of node-to-node heartbeats. Tracks which groups each peer leads, and which of them this node cannot confirm.
//
// One answer covers many groups, but it must not confirm a leader whose follower has voted for another. Besides the cases that the class
// lists, an answer therefore leaves a group unconfirmed if this node's map does not place its leader on the sender.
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

/** This node's follower state for one group that a peer leads. */
interface FollowedGroup {
  readonly led: LedGroup
  readonly from: SenderState
  /** The commit index from the newest heartbeat, capped at the last index that this replica is known to hold. */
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
  /** Groups that are stepped on every heartbeat, because the local replica does not (yet) follow the leader on this peer. */
  readonly unquiesced: Set<FollowedGroup>
  /** Sequence number of the newest heartbeat handled since the peer booted. */
  sequence: number
  /** Sequence number and arrival time of the newest heartbeat that matched `setNumber`. */
  receivedSequence: number
  receivedAt: number
  /** Extra time allowed for the peer's next heartbeat, if its newest heartbeat announced that it is idle. */
  idleGraceMs: number
  /** True if no heartbeat arrived within the minimum election timeout. Every group then runs its own election timer. */
  silent: boolean
  /**
   * The peer's newest heartbeat acknowledges one of this node's heartbeats. This is the send time of the acknowledged heartbeat, or null if
   * it predates a restart or is no longer tracked. `confirmedAge` is copied from the peer's heartbeat.
   */
  answeredSentAt: number | null
  confirmedAge: number
}

export interface ReceiverDeps {
  readonly replicaOf: (group: GroupId) => QuiescibleReplica | undefined
  /** Monotonic time in ms. */
  readonly now: () => number
  /** Returns when this node sent the given heartbeat to the peer, or null if it was sent in another boot or is no longer tracked. */
  readonly sentAt: (peer: DirId, boot: number, sequence: number) => number | null
  /** True if the shard map places the replica on this peer. A peer may act only for its own replicas (F4). */
  readonly hosts: (peer: DirId, group: GroupId, replica: number) => boolean
  /** Lets the replica run its own election timer again. */
  readonly startTicking: (replica: QuiescibleReplica) => void
}

/**
 * Answers all heartbeats that this node receives. An answer confirms every group that the peer leads, except those that it lists. A group
 * is listed if:
 * - this node does not host the addressed incarnation
 * - its replica is quarantined
 * - its durable term differs from the leader's
 *
 * A group is *quiesced* while its replica follows the announced leader in the announced term. Heartbeats that change nothing are then
 * deferred. The newest is replayed with its arrival time before the replica's next step (`missed`), so votes, election timers and leases
 * behave as if every heartbeat had been processed.
 */
export class HeartbeatReceiver {
  readonly #senders = new Map<DirId, SenderState>()
  readonly #quiesced = new Map<GroupId, FollowedGroup>()
  readonly #deps: ReceiverDeps
  readonly #firstCommits = new FirstCommits()

  constructor(deps: ReceiverDeps) {
    this.#deps = deps
  }

  /** Returns the sequence number and boot number of the newest heartbeat received from the peer. */
  newest(peer: DirId): { readonly answers: number; readonly answersBoot: number } {
    const sender = this.#senders.get(peer)
    return sender === undefined
      ? { answers: 0, answersBoot: 0 }
      : { answers: sender.sequence, answersBoot: sender.boot }
  }

  /**
   * Handles a heartbeat and returns the answer, or null for a duplicate or out-of-order heartbeat, which is ignored. Throws a `PeerFault`
   * on a protocol violation.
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
    // The heartbeat refers to a set of led groups that never arrived. Answer with the set number that this node knows, so that the peer
    // resends the new set.
    if (sender.setNumber !== heartbeat.setNumber) return answer(Math.max(sender.setNumber, 0), [])
    sender.answeredSentAt = this.#deps.sentAt(peer, heartbeat.answersBoot, heartbeat.answers)
    sender.confirmedAge = heartbeat.confirmedAge
    sender.idleGraceMs = heartbeat.idle ? IDLE_GRACE_MS : 0
    return answer(sender.setNumber, this.#applyHeartbeat(sender, heartbeat.commits))
  }

  /** Returns true if a heartbeat with this set of led groups would be answered without exceptions now. Changes nothing. */
  confirms(peer: DirId, boot: number, setNumber: number): boolean {
    const sender = this.#senders.get(peer)
    if (sender === undefined || sender.boot !== boot || sender.setNumber !== setNumber) return false
    for (const following of sender.unquiesced) {
      const replica = this.#addressedReplica(following)
      if (replica === null || !isInTerm(replica, following.led.term)) return false
    }
    return true
  }

  /** Called when the peer disconnects or restarts. Notifies the replicas of all groups that it led that their leader may be down. */
  lost(peer: DirId): void {
    const sender = this.#senders.get(peer)
    if (sender === undefined) return
    sender.idleGraceMs = 0
    for (const following of sender.set.values()) this.#leaderLost(following)
    this.#senders.delete(peer)
  }

  /**
   * Called when a replica is created or removed, or its term, role, leader or condition changes. The next heartbeat then steps it again.
   */
  changed(group: GroupId): void {
    const following = this.#quiesced.get(group)
    if (following === undefined) return
    // This node has already confirmed the newest heartbeat to the leader, so the replica must process that heartbeat before any other
    // input.
    if (following.from.receivedSequence > following.stepped) this.#deps.replicaOf(group)?.catchUp()
    this.#unquiesce(following)
  }

  /** Returns the newest heartbeat from the group's leader if it was deferred, or null if the replica has already processed it. */
  missed(group: GroupId): DeferredInput | null {
    const following = this.#quiesced.get(group)
    if (following === undefined || following.from.receivedSequence <= following.stepped) return null
    const { led, from } = following
    following.stepped = from.receivedSequence
    // Passing a commit index of 0 is safe, because a heartbeat that carries a new commit index is never deferred.
    return {
      input: { type: 'heartbeat', from: led.leader, term: led.term, commitIndex: 0 },
      at: Math.min(this.#deps.now(), from.receivedAt + from.idleGraceMs),
    }
  }

  /** True if the leader's node sent a heartbeat within the minimum election timeout, so that the replica needs no timer of its own. */
  isQuiesced(group: GroupId): boolean {
    const following = this.#quiesced.get(group)
    return following !== undefined && !following.from.silent
  }

  /**
   * Called on every tick. When a peer falls silent, the groups that it led start their own election timers, measured from its last
   * heartbeat.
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
   * Returns an upper bound in ms on the age of the state at `appliedIndex`, based on the leader's last heartbeat, or null if the age is
   * unknown (docs/internals/time.md, "The age of a stale read").
   */
  staleAge(group: GroupId, appliedIndex: number): number | null {
    const following = this.#quiesced.get(group)
    if (following === undefined || following.capped || appliedIndex < following.commitIndex) return null
    const { answeredSentAt, confirmedAge } = following.from
    if (answeredSentAt === null || confirmedAge === AGE_UNKNOWN) return null
    return this.#deps.now() - answeredSentAt + confirmedAge
  }

  /** True if the replica has applied its log up to the first leader commit index that it learned after this process started. */
  hasCaughtUp(incarnation: number, appliedIndex: number): boolean {
    return this.#firstCommits.reached(incarnation, appliedIndex)
  }

  /** Steps the groups that are not quiesced or have a new commit index. Returns the groups that this node cannot confirm. */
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
      // The loop below steps the replica with this heartbeat, so `missed` must not replay it.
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

  /**
   * Steps a replica with the heartbeat. Returns true if this node can confirm the group, which requires the same incarnation and the same
   * durable term.
   */
  #step(following: FollowedGroup): boolean {
    const { led, from, commitIndex } = following
    const replica = this.#addressedReplica(following)
    if (replica === null) return false
    const { installing, raft } = replica
    const fault = validateLedGroup(raft, led.leader, led.term, commitIndex)
    if (fault !== null) throw new PeerFault(fault)
    replica.step({
      type: 'heartbeat',
      from: led.leader,
      term: led.term,
      commitIndex: installing ? 0 : commitIndex,
    })
    // The step may have quarantined the replica, which must then confirm nothing.
    if (!isInTerm(replica, led.term) || isMuted(replica)) return false
    if (raft.role === 'follower' && raft.leader === led.leader && !installing) {
      following.stepped = from.receivedSequence
      from.unquiesced.delete(following)
      this.#quiesced.set(led.group, following)
      this.#noteCommit(following)
    }
    return true
  }

  /** Returns null if this node does not run the replica that the leader addresses, or if the leader is not on the sending node. */
  #addressedReplica({ led, from }: FollowedGroup): QuiescibleReplica | null {
    const replica = this.#deps.replicaOf(led.group)
    if (replica === undefined || replica.incarnation !== led.receiver || isMuted(replica)) return null
    return this.#deps.hosts(from.peer, led.group, led.leader) ? replica : null
  }

  /** Call only when the replica follows this leader, because another leader's commit index may come from an earlier term. */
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

  /** Stops tracking a group, after stepping its replica with any deferred heartbeat. */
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

/** True if the replica is quarantined or removed. Such a replica sends nothing, not even a heartbeat confirmation. */
const isMuted = ({ condition }: QuiescibleReplica): boolean =>
  condition === 'condemned' || condition === 'removed'

const isInTerm = ({ raft }: QuiescibleReplica, term: number): boolean =>
  raft.currentTerm === term && raft.durableTerm === term

const sameLed = (left: LedGroup, right: LedGroup): boolean =>
  left.term === right.term && left.leader === right.leader && left.receiver === right.receiver
