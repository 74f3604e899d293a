// Lets groups in which nothing happens cost nothing: decides which replicas heartbeats, answers and ticks step at once, and which later.
import type { DirId, GroupId } from '@quorate/protocol'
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
  'self' | 'boot' | 'now'
> {
  readonly clocks: ClockMonitor
  readonly idleness: IdleDetector
  readonly map: { nodeOf(group: GroupId, replica: number): DirId | null }
  readonly replicas: {
    get(group: GroupId): { readonly replica: Replica } | undefined
    all(): Iterable<{ readonly replica: Replica }>
  }
  /** Called at each tick for each replica attended; `skip` keeps the tick from its core. */
  checkReplica(replica: Replica): 'tick' | 'skip'
}

/**
 * The rule: at each of its steps a replica is as if it had been stepped with every heartbeat of its leader, and every answer of its
 * followers, when they came. The newest of them are therefore stepped before anything else in the replica. They are stepped at once if the
 * replica would act on them: if they bring news, if reads wait, or if no more may come.
 */
export class Quiescence<Replica extends HeartbeatReplica> {
  readonly receiver: HeartbeatReceiver
  readonly heartbeats: HeartbeatSender
  readonly #deps: QuiescenceDeps<Replica>
  readonly #led: LedGroups
  readonly #ticks: ReplicaTicks<Replica>
  /** Leaders in which reads wait for a confirmation. */
  readonly #reading = new Set<Replica>()

  constructor(deps: QuiescenceDeps<Replica>) {
    this.#deps = deps
    const { now, map, self } = deps
    const replicaOf = this.#replicaOf
    const startTicking = (group: GroupId): void => {
      const replica = replicaOf(group)
      if (replica !== undefined) this.#ticks.startTicking(replica)
    }
    this.heartbeats = new HeartbeatSender({
      now,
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
      hosts: (replica) => replicaOf(replica.group) === replica,
      isQuiesced: ({ raft, group }) =>
        raft.role === 'leader' ? this.#led.isQuiesced(group) : this.receiver.isQuiesced(group),
      confirmedAt: (group, peer) => this.heartbeats.confirmedAt(group, peer),
      checkReplica: (replica) => deps.checkReplica(replica),
    })
  }

  /** Number of replicas that the next tick looks at. */
  get tickingCount(): number {
    return this.#ticks.size
  }

  missed(group: GroupId): readonly DeferredInput[] {
    const heartbeat = this.receiver.missed(group)
    return heartbeat === null ? this.heartbeats.missed(group) : [heartbeat]
  }

  stepped(replica: Replica): void {
    this.#deps.idleness.recordActivity()
    this.#ticks.startTicking(replica)
    // A replica that ceases to lead is noted by `changed`.
    if (replica.raft.role === 'leader') this.#led.markDirty(replica.group)
    if (replica.raft.readsWaiting > 0) this.#reading.add(replica)
  }

  /** Called when role, term, leader, condition or existence of the group's replica changed. */
  changed(group: GroupId): void {
    this.#deps.idleness.recordActivity()
    this.receiver.changed(group)
    this.#led.markDirty(group)
  }

  /** Called when the shard map changed, or which replicas there are. */
  mapChanged(): void {
    for (const { replica } of this.#deps.replicas.all()) {
      this.#led.markDirty(replica.group)
      this.#ticks.startTicking(replica)
    }
  }

  /**
   * Brings the sets of led groups up to date before a heartbeat. `confirmedAge`: ms since the oldest confirmation among them. `isIdle`:
   * nothing happens on this node, so that peers may answer with their own heartbeats.
   */
  prepareHeartbeat(): { readonly confirmedAge: number; readonly isIdle: boolean } {
    const { now, clocks } = this.#deps
    this.#led.refresh()
    const confirmedAge = clocks.trustedAge(this.#led.confirmedAge(now())) ?? AGE_UNKNOWN
    return { confirmedAge, isIdle: this.isIdle }
  }

  /** The quorums of the groups led here: the same list as long as they are the same. */
  get voterConfigs(): readonly VoterConfig[] {
    return this.#led.voterConfigs
  }

  /** True if nothing has happened on this node for a while. */
  get isIdle(): boolean {
    return this.#deps.idleness.isIdle(this.#deps.now())
  }

  /** Called when an answer came: steps the leaders in which reads wait for it. */
  confirmed(): void {
    for (const replica of this.#reading) {
      replica.catchUp()
      // A replica that has ended hears no more answers.
      if (replica.raft.readsWaiting === 0 || this.#replicaOf(replica.group) !== replica)
        this.#reading.delete(replica)
    }
  }

  /** Returns a moment in monotonic ms: heartbeats that left up to then give no lease, as the process stalled or its clocks disagreed. */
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
   * True if the replica has applied all that was committed at some moment since this process started. Before that a stale read could show
   * less than one before a crash did (D8, D9).
   */
  hasCaughtUp({ incarnation }: Replica, appliedIndex: number): boolean {
    return (
      this.receiver.hasCaughtUp(incarnation, appliedIndex) || this.#led.hasCaughtUp(incarnation, appliedIndex)
    )
  }

  /**
   * Returns an upper bound in ms for the age of the state at `appliedIndex`; null if it is unknown. A follower knows it from its leader's
   * heartbeats, a leader from its confirmations (docs/internals/time.md, "The age of a stale read").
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
