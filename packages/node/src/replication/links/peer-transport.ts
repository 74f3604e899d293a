// Manages this node's outbound links, inbound connections and heartbeats for all of its peers.
import type {
  DirId,
  MapNode,
  LeaderEligibility,
  HeartbeatAnswer,
  PairHeartbeat,
  PeerFrame,
  PeerRefusal,
  ReadRoundAnswer,
} from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { Tickable } from '../heartbeat/replica-ticks.ts'
import type { PeerHealth } from '../heartbeat/peer-health.ts'
import type { Quiescence } from '../heartbeat/quiescence.ts'
import type { QuiescibleReplica } from '../heartbeat/quiescible-replica.ts'
import type { Journal } from '../../base/journal.ts'
import type { RecentCount } from '../../status.ts'
import { MissingPeers, type MissingPeersDeps } from './missing-peers.ts'
import { LinkRenewals } from './link-renewals.ts'
import { Peer } from './peer.ts'
import { ReadQuorum } from './read-quorum.ts'
import { IdleHeartbeatSchedule } from './idle-heartbeats.ts'
import { AddressGossip } from './address-gossip.ts'
import { type AcceptorDeps, type InboundPeer, PeerAcceptor } from './peer-acceptor.ts'
import type { ReadRounds } from '../heartbeat/read-rounds.ts'

/** Callbacks from the peer transport to the node. */
export interface PeerTransportListener {
  arrived(caller: InboundPeer): void
  /** Called for every frame other than heartbeats and their answers. */
  received(caller: InboundPeer, frame: PeerFrame): void
  /** Called when a link to the peer opens, so that the node can bring the peer up to date. */
  linked(peer: DirId, mapEpoch: number): void
  /** Called when a peer refuses this node, for example because its directory is an old copy. */
  refused(code: PeerRefusal, message: string): void
}

export interface PeerTransportDeps
  extends
    AcceptorDeps,
    MissingPeersDeps,
    Pick<NodeContext, 'self' | 'boot' | 'clock' | 'random' | 'turn' | 'starvation'> {
  readonly settings: Pick<NodeContext['settings'], 'fragmentBytes'>
  readonly journal: Pick<Journal, 'whenSynced' | 'syncedPosition'>
  readonly rounds: ReadRounds
  readonly quiet: Pick<
    Quiescence<QuiescibleReplica & Tickable>,
    | 'receiver'
    | 'heartbeats'
    | 'prepareHeartbeat'
    | 'confirmed'
    | 'readRoundAnswered'
    | 'needsHeartbeats'
    | 'isIdle'
    | 'voterConfigs'
  >
  readonly peerHealth: PeerHealth
  /** The state of this node's disk and certificates, as reported to peers. */
  readonly eligibility: { readonly reported: LeaderEligibility; readonly hasExpiredCertificate: boolean }
  readonly listener: PeerTransportListener
}

const replicationFrames: ReadonlySet<PeerFrame['type']> = new Set(['messages', 'snapshotChunk', 'slotAnswer'])

export class PeerTransport {
  readonly acceptor: PeerAcceptor
  readonly #deps: PeerTransportDeps
  readonly #peers = new Map<DirId, Peer>()
  readonly #missing: MissingPeers
  readonly #gossip = new AddressGossip(this, this.#peers)
  readonly #renewals = new LinkRenewals()
  #stopped = false
  readonly #idleSchedule: IdleHeartbeatSchedule
  readonly #readQuorum: ReadQuorum
  /** True if the most recent heartbeats reported this node as idle. */
  #wasIdle = false

  constructor(deps: PeerTransportDeps) {
    this.#deps = deps
    const { now, listener, quiet } = deps
    this.#idleSchedule = new IdleHeartbeatSchedule(now)
    this.#readQuorum = new ReadQuorum(deps, this.#peers, () => this.sendHeartbeats())
    this.acceptor = new PeerAcceptor(deps, {
      arrived: (caller) => {
        this.#peers.get(caller.hello.dirId)?.helloReceived(caller.hello)
        this.#gossip.peerConnected(caller.hello.dirId)
        listener.arrived(caller)
      },
      confirms: ({ hello }, setNumber) => quiet.receiver.confirms(hello.dirId, hello.boot, setNumber),
      left: (caller) => quiet.receiver.lost(caller.hello.dirId),
      received: (caller, frame) => this.#received(caller, frame),
    })
    this.#missing = new MissingPeers(deps, this.#peers)
  }

  /** Opens and closes links so that exactly these nodes are peers, whatever their current addresses. */
  setNodes(nodes: readonly MapNode[]): void {
    this.acceptor.mapChanged()
    const wanted = new Set(nodes.map(({ dirId }) => dirId))
    this.#deps.peerHealth.setMembers(wanted)
    for (const [dirId, { link }] of this.#peers) {
      if (wanted.has(dirId)) continue
      link.close()
      this.#missing.forget(dirId)
      this.#peers.delete(dirId)
    }
    const readdressed: DirId[] = []
    for (const node of nodes) {
      const known = this.#peers.get(node.dirId)
      if (known !== undefined && known.node.peerAddress !== node.peerAddress) readdressed.push(node.dirId)
      if (known === undefined) this.#add(node)
      else known.update(node)
    }
    for (const dirId of readdressed) this.#gossip.broadcastAddressOf(dirId)
  }

  /**
   * Sends a frame to the peer. The frame is dropped if the peer is unreachable or null (not in the map).
   *
   * Replication frames are also dropped until this node has accepted the peer's hello. The peer could be an older release, which would skip
   * unknown commands and treat them as applied.
   */
  send(peer: DirId | null, frame: PeerFrame): void {
    const known = peer === null ? undefined : this.#peers.get(peer)
    if (peer === null || known === undefined) return
    if (replicationFrames.has(frame.type) && this.linkedBoot(peer) === null) return
    known.link.send(frame)
  }

  /** Called when the cluster's level rises. Both ends of each link then stop working with a peer that lacks it. */
  levelChanged(): void {
    this.acceptor.levelChanged()
    for (const peer of this.#peers.values()) peer.checkLevel()
  }

  /** Gives each link new connections, and then calls `done`. */
  renewLinks(done: () => void): void {
    const links = [...this.#peers.values()].map(({ link }) => link)
    this.#renewals.begin(links, done)
  }

  /** Called when another member reports that it reaches the peer at this address. */
  addressHintReceived(peer: DirId, address: string): void {
    this.#peers.get(peer)?.addressHintReceived(address)
  }

  /** Returns the peer's boot number if the links in both directions are up, otherwise null. */
  linkedBoot(peer: DirId): number | null {
    const boot = this.#peers.get(peer)?.link.boot ?? null
    // Compare the boots, because a process that died silently appears connected for a few more seconds.
    return boot !== null && this.acceptor.helloOf(peer)?.boot === boot ? boot : null
  }

  /** Returns true if this node's own link to the peer is responsive, whether or not the peer has connected in return. */
  reaches(peer: DirId): boolean {
    return this.#peers.get(peer)?.link.isResponsive === true
  }

  /** Returns null if the link to the peer had no recent interruption. */
  interruptionsOf(peer: DirId): RecentCount | null {
    return this.#peers.get(peer)?.interruptions.count(this.#deps.now()) ?? null
  }

  broadcast(frame: PeerFrame): void {
    for (const peer of this.#peers.values()) peer.link.send(frame)
  }

  /** Broadcasts a non-urgent frame. If the nodes are idle, the frame waits for the next outgoing frame, to avoid waking them. */
  broadcastLater(frame: PeerFrame): void {
    for (const { link } of this.#peers.values()) {
      if (this.#idleSchedule.isAnnounced) link.sendLater(frame)
      else link.send(frame)
    }
  }

  /** Called at every tick of the node. */
  tick(): void {
    for (const { link } of this.#peers.values()) link.tick(this.#deps.now(), this.#deps.starvation.graceMs)
    this.#missing.tick()
    this.#renewals.tick()
    if (!this.#idleSchedule.canSkipHeartbeat || !this.#deps.quiet.isIdle) this.sendHeartbeats()
  }

  /**
   * Sends heartbeats now, which starts the next read round. `forReads` marks an extra round for waiting reads, which only contacts the
   * peers needed for a quorum. Such a round also skips peers with too many unanswered heartbeats, whose answers would arrive too late to be
   * matched.
   */
  sendHeartbeats(forReads = false): void {
    if (this.#stopped) return
    const { rounds, quiet, clock, journal } = this.#deps
    const { receiver, heartbeats } = quiet
    const { confirmedAge, isIdle: isLocalIdle } = quiet.prepareHeartbeat()
    const round = forReads ? rounds.begin() : rounds.beginFull()
    // Contact all peers after an idle period. Their answers were deliberately delayed then, so it is unknown which peers are fastest.
    if (forReads && !this.#wasIdle) this.#readQuorum.begin()
    else this.#readQuorum.beginFull()
    this.#wasIdle = isLocalIdle
    const idle =
      isLocalIdle &&
      !forReads &&
      [...this.#peers.values()].every((peer) => peer.isIdle && peer.answersHeartbeats)
    let isIdleAnnounced = idle
    for (const [dirId, peer] of this.#peers) {
      if (!peer.takesHeartbeats || (forReads && heartbeats.lags(dirId)) || !this.#readQuorum.includes(peer))
        continue
      const { answers, answersBoot } = receiver.newest(dirId)
      const { deferredAnswer } = peer
      peer.deferredAnswer = null
      const fields = {
        answers,
        answersBoot,
        syncedLog: journal.syncedPosition,
        wallMs: clock.wallMs(),
        confirmedAge,
        allowsDelayedAck: isLocalIdle && peer.hasSentHeartbeat,
        // Drop a deferred answer from before the peer restarted, because the peer could not use it.
        confirms:
          deferredAnswer !== null &&
          deferredAnswer.boot === answersBoot &&
          deferredAnswer.sequence === answers,
        idle,
      }
      const heartbeat = heartbeats.make(dirId, round, fields)
      isIdleAnnounced &&= heartbeat.idle
      peer.link.send(heartbeat)
    }
    this.#idleSchedule.heartbeatsSent(isIdleAnnounced)
  }

  /** Begins a read round if one is due. Uses heartbeats only if `readRound` frames cannot confirm the reads. */
  readonly beginReadRoundIfDue = (): void => {
    const { rounds, quiet } = this.#deps
    if (this.#stopped || !rounds.isDue()) return
    if (this.#wasIdle || quiet.needsHeartbeats || !this.#readQuorum.sendReadRounds())
      this.sendHeartbeats(true)
  }

  close(): void {
    this.#stopped = true
    this.#readQuorum.close()
    for (const peer of this.#peers.values()) peer.link.close()
    this.#missing.close()
    this.acceptor.close()
  }

  #add(node: MapNode): void {
    const { quiet, listener, peerHealth } = this.#deps
    const peer: Peer = new Peer(node, this.#deps, this.acceptor, {
      welcomed: ({ mapEpoch }) => {
        this.#idleSchedule.end()
        quiet.heartbeats.reconnected(node.dirId)
        listener.linked(node.dirId, mapEpoch)
        this.#gossip.peerConnected(node.dirId)
      },
      readRoundAnswered: (answer) => this.#readRoundAnswered(peer, answer),
      probeAnswered: (sentAt) => peerHealth.recordProbe(node.dirId, sentAt),
    })
    this.#peers.set(node.dirId, peer)
    // The member may have connected before it appeared in the map, and from an address other than the map's.
    const hello = this.acceptor.helloOf(node.dirId)
    if (hello !== undefined && hello.peerAddress !== node.peerAddress) peer.helloReceived(hello)
  }

  #received(caller: InboundPeer, frame: PeerFrame): void {
    if (frame.type === 'heartbeat') this.#heartbeat(caller, frame)
    else if (frame.type === 'heartbeatAnswer') this.#answer(caller.hello.dirId, frame)
    else this.#deps.listener.received(caller, frame)
  }

  #heartbeat(caller: InboundPeer, heartbeat: PairHeartbeat): void {
    const { dirId, boot } = caller.hello
    const { quiet, clock, eligibility, peerHealth } = this.#deps
    peerHealth.recordClock(
      dirId,
      heartbeat.wallMs,
      this.#sentAt(dirId, heartbeat.answersBoot, heartbeat.answers),
    )
    peerHealth.recordIdle(dirId, heartbeat.idle)
    if (heartbeat.confirms) this.#confirmed(dirId, heartbeat)
    const answer = quiet.receiver.receive(dirId, boot, heartbeat, {
      wallMs: clock.wallMs(),
      eligibility: eligibility.reported,
    })
    if (answer === null) return
    const known = this.#peers.get(dirId)
    if (known === undefined) return
    known.hasSentHeartbeat = true
    const { hasExpiredCertificate } = eligibility
    known.deferredAnswer = !hasExpiredCertificate && canPiggyback(heartbeat, answer) ? answer : null
    known.isIdle = heartbeat.allowsDelayedAck
    if (known.deferredAnswer === null)
      known.link.send(hasExpiredCertificate ? { ...answer, hasExpiredCertificate } : answer)
    else if (heartbeat.idle && this.#idleSchedule.isNearlyDue) this.sendHeartbeats()
  }

  /** Handles the answer that a peer piggybacked on its own heartbeat. */
  #confirmed(peer: DirId, { answersBoot: boot, answers: sequence, wallMs }: PairHeartbeat): void {
    const setNumber = this.#deps.quiet.heartbeats.setNumberOf(peer, sequence)
    if (setNumber === null) return
    this.#answer(peer, {
      type: 'heartbeatAnswer',
      boot,
      setNumber,
      sequence,
      wallMs,
      eligibility: 'fit',
      exceptions: [],
    })
  }

  #answer(peer: DirId, answer: HeartbeatAnswer): void {
    const { quiet, peerHealth, boot } = this.#deps
    peerHealth.recordClock(peer, answer.wallMs, this.#sentAt(peer, answer.boot, answer.sequence))
    peerHealth.recordEligibility(peer, answer.eligibility, answer.hasExpiredCertificate)
    // An answer to a heartbeat from before this node restarted confirms nothing.
    if (answer.boot !== boot) return
    this.#peers.get(peer)?.link.answered(answer.sequence)
    if (!quiet.heartbeats.answered(peer, answer)) return
    quiet.confirmed()
    this.#checkRoundComplete()
  }

  #readRoundAnswered(peer: Peer, answer: ReadRoundAnswer): void {
    const { quiet, rounds } = this.#deps
    if (answer.round <= peer.answeredRound || answer.round > peer.askedRound) return
    peer.answeredRound = answer.round
    const isConfirmed = quiet.readRoundAnswered(peer.node.dirId, answer)
    // Reads remain if this peer did not confirm their group, or if they need a commit or another quorum. Heartbeats find out which.
    const round = rounds.awaited?.round ?? Infinity
    if (round <= answer.round && (!isConfirmed || this.#readQuorum.hasAnswered(round))) this.sendHeartbeats()
  }

  /** Returns when this node sent the given heartbeat, or -Infinity if unknown. Any answer to it must have been produced after that time. */
  #sentAt(peer: DirId, boot: number, sequence: number): number {
    if (boot !== this.#deps.boot) return -Infinity
    return this.#deps.quiet.heartbeats.sentAt(peer, sequence) ?? -Infinity
  }

  #checkRoundComplete(): void {
    const { rounds, quiet } = this.#deps
    const { awaited } = rounds
    if (awaited === null) return
    for (const [dirId, peer] of this.#peers)
      if (
        peer.answersHeartbeats &&
        this.#readQuorum.includes(peer) &&
        quiet.heartbeats.answeredRound(dirId) < awaited.round
      )
        return
    rounds.completeRound()
    // Reads are still waiting because a contacted peer did not confirm their group, so contact all peers.
    if (this.#readQuorum.isPartial) this.sendHeartbeats()
  }
}

/**
 * Returns true if the answer can be piggybacked on the next heartbeat. The peer must allow the delay, and the answer must be a plain
 * confirmation that a single bit can express.
 */
const canPiggyback = (heartbeat: PairHeartbeat, answer: HeartbeatAnswer): boolean =>
  heartbeat.allowsDelayedAck &&
  answer.setNumber === heartbeat.setNumber &&
  answer.exceptions.length === 0 &&
  answer.eligibility === 'fit'
