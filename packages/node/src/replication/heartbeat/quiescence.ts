// Eliminates the cost of idle groups, by deciding whether a heartbeat, answer or tick steps a replica immediately or is deferred.
import type { DirId, GroupId, ReadRoundAnswer } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import { ReplicaTicks, type Tickable } from './replica-ticks.ts'
import type { ClockMonitor } from './clock-monitor.ts'
import type { VoterConfig } from './minimal-quorum.ts'
import { HeartbeatReceiver } from './heartbeat-receiver.ts'
import type { IdleDetector } from './idle-detector.ts'
import { AGE_UNKNOWN, LedGroups } from './led-groups.ts'
import { HeartbeatSender } from './heartbeat-sender.ts'
import type { DeferredInput, QuiescibleReplica } from './quiescible-replica.ts'

type HeartbeatReplica = QuiescibleReplica & Tickable

export interface QuiescenceDeps<Replica extends HeartbeatReplica> extends Pick<
  NodeContext,
  'self' | 'boot' | 'now' | 'starvation'
> {
  readonly clocks: ClockMonitor
  readonly idleness: IdleDetector
  readonly map: { nodeOf(group: GroupId, replica: number): DirId | null }
  readonly replicas: {
    get(group: GroupId): { readonly replica: Replica } | undefined
    all(): Iterable<{ readonly replica: Replica }>
  }
  /** Called on each tick for every ticking replica. Returning `skip` withholds the tick from the replica's Raft core. */
  checkReplica(replica: Replica): 'tick' | 'skip'
}

/**
 * Invariant: a replica behaves as if it had processed every heartbeat and heartbeat answer on arrival. The newest deferred messages are
 * therefore replayed before any other input.
 *
 * A message is not deferred if:
 * - it carries a change
 * - reads are waiting for it
 * - it may be the peer's last message
 */
export class Quiescence<Replica extends HeartbeatReplica> {
  readonly receiver: HeartbeatReceiver
  readonly heartbeats: HeartbeatSender
  readonly #deps: QuiescenceDeps<Replica>
  readonly #led: LedGroups
  readonly #ticks: ReplicaTicks<Replica>
  /** Leaders with reads waiting for a quorum confirmation. */
  readonly #reading = new Set<Replica>()
  #needsHeartbeats = true

  constructor(deps: QuiescenceDeps<Replica>, counterStart: number = 0) {
    this.#deps = deps
    const { now, map, self } = deps
    const replicaOf = this.#replicaOf
    const startTicking = (group: GroupId): void => {
      const replica = replicaOf(group)
      if (replica !== undefined) this.#ticks.startTicking(replica)
    }
    this.heartbeats = new HeartbeatSender({
      now,
      counterStart,
      startTicking,
      catchUp: (group) => replicaOf(group)?.catchUp(),
    })
    this.receiver = new HeartbeatReceiver({
      now,
      replicaOf,
      hosts: (peer, group, replica) => map.nodeOf(group, replica) === peer,
      startTicking: (replica) => startTicking(replica.group),
      sentAt: (peer, boot, sequence) => (boot === deps.boot ? this.heartbeats.sentAt(peer, sequence) : null),
    })
    this.#led = new LedGroups({ heartbeats: this.heartbeats, replicaOf, map, self })
    this.#ticks = new ReplicaTicks({
      now,
      starvation: deps.starvation,
      hosts: (replica) => replicaOf(replica.group) === replica,
      isQuiesced: ({ raft, group }) =>
        raft.role === 'leader' ? this.#led.isQuiesced(group) : this.receiver.isQuiesced(group),
      confirmedAt: (group, peer) => this.heartbeats.confirmedAt(group, peer),
      checkReplica: (replica) => deps.checkReplica(replica),
    })
  }

  missed(group: GroupId): readonly DeferredInput[] {
    const heartbeat = this.receiver.missed(group)
    return heartbeat === null ? this.heartbeats.missed(group) : [heartbeat]
  }

  stepped(replica: Replica): void {
    this.#deps.idleness.recordActivity()
    this.#ticks.startTicking(replica)
    // Only leaders are marked, because `changed` handles a replica that loses leadership.
    if (replica.raft.role === 'leader') this.#led.markDirty(replica.group)
    if (replica.raft.readsWaiting > 0) this.#reading.add(replica)
  }

  /** Called when the group's replica is created or removed, or its role, term, leader or condition changes. */
  changed(group: GroupId): void {
    this.#deps.idleness.recordActivity()
    this.#needsHeartbeats = true
    this.receiver.changed(group)
    this.#led.markDirty(group)
  }

  /** Called when the shard map or the set of local replicas changes. */
  mapChanged(): void {
    this.#needsHeartbeats = true
    for (const { replica } of this.#deps.replicas.all()) {
      this.#led.markDirty(replica.group)
      this.#ticks.startTicking(replica)
    }
  }

  /**
   * Refreshes the led groups before a heartbeat. `confirmedAge` is the age in ms of their oldest quorum confirmation. `isIdle` means that
   * this node is idle, so peers may piggyback their answers on their own heartbeats.
   */
  prepareHeartbeat(): { readonly confirmedAge: number; readonly isIdle: boolean } {
    const { now, clocks } = this.#deps
    this.#needsHeartbeats = false
    this.#led.refresh()
    const confirmedAge = clocks.trustedAge(this.#led.confirmedAge(now())) ?? AGE_UNKNOWN
    return { confirmedAge, isIdle: this.isIdle }
  }

  /** True if the next read round must use heartbeats, because the led groups may have changed or `requestHeartbeats` was called. */
  get needsHeartbeats(): boolean {
    return this.#needsHeartbeats
  }

  /** Called when a lease or the age of a stale read has run out, because only heartbeats renew them. */
  requestHeartbeats(): void {
    this.#needsHeartbeats = true
  }

  /** The voter configurations of the groups that this node leads. Returns the same array until they change. */
  get voterConfigs(): readonly VoterConfig[] {
    return this.#led.voterConfigs
  }

  /** True if nothing has happened on this node for a while. */
  get isIdle(): boolean {
    return this.#deps.idleness.isIdle(this.#deps.now())
  }

  /** Called when a heartbeat answer arrives. Steps the leaders that have reads waiting for confirmation. */
  confirmed(): void {
    for (const replica of this.#reading) {
      replica.catchUp()
      this.#stopReadingIfDone(replica)
    }
  }

  /**
   * Steps the leaders that have reads waiting with the answer to a `readRound`. Returns false if it confirms nothing. The peer has not reset
   * its election timers, so the confirmation carries no send time from which a lease could be measured (rule 7).
   */
  readRoundAnswered(peer: DirId, { round, setNumber, confirms }: ReadRoundAnswer): boolean {
    if (!confirms || this.heartbeats.confirmedSetOf(peer) !== setNumber) return false
    for (const replica of this.#reading) {
      for (const { led } of this.heartbeats.recordsOf(peer, replica.group))
        replica.step({ type: 'confirmed', from: led.receiver, term: led.term, round, sentAt: -Infinity })
      this.#stopReadingIfDone(replica)
    }
    return true
  }

  /** Also drops a replica that is no longer hosted, because it receives no more answers. */
  #stopReadingIfDone(replica: Replica): void {
    if (replica.raft.readsWaiting === 0 || this.#replicaOf(replica.group) !== replica)
      this.#reading.delete(replica)
  }

  /** Returns the monotonic time in ms of the last process stall or clock drift. Heartbeats sent up to that time grant no lease. */
  leaseVoidedAt(): number {
    this.#deps.idleness.recordActivity()
    return this.#deps.clocks.leaseVoidedAt()
  }

  tick(): void {
    this.receiver.checkTimeouts()
    this.heartbeats.checkTimeouts()
    this.#ticks.tick()
  }

  /**
   * True if the replica has applied everything that was committed at some point since this process started. Until then, a stale read could
   * return older data than a read before a crash did (D8, D9).
   */
  hasCaughtUp({ incarnation }: Replica, appliedIndex: number): boolean {
    return (
      this.receiver.hasCaughtUp(incarnation, appliedIndex) || this.#led.hasCaughtUp(incarnation, appliedIndex)
    )
  }

  /**
   * Returns an upper bound in ms on the age of the state at `appliedIndex`, or null if the age is unknown. A follower derives the bound
   * from its leader's heartbeats, and a leader from its followers' confirmations (docs/internals/time.md, "The age of a stale read").
   */
  staleAge(replica: Replica, appliedIndex: number): number | null {
    this.#deps.idleness.recordActivity()
    const age = this.#ageOf(replica, appliedIndex)
    return age === null ? null : this.#deps.clocks.trustedAge(age)
  }

  readonly #replicaOf = (group: GroupId): Replica | undefined => this.#deps.replicas.get(group)?.replica

  #ageOf(replica: Replica, appliedIndex: number): number | null {
    const { raft, group, condition } = replica
    if (condition !== 'live' || this.#replicaOf(group) !== replica) return null
    if (raft.role !== 'leader') return this.receiver.staleAge(group, appliedIndex)
    const now = this.#deps.now()
    const sentAt = this.#led.confirmedSentAt(group, now)
    return !raft.servesReads || appliedIndex < raft.commitIndex || sentAt === -Infinity ? null : now - sentAt
  }
}
