// Moves shard leaders to the nodes that the plan prefers, and to those where they cost least. Each node decides for the shards that it
// leads, based on the load reports that the nodes exchange.
//
// A node that is at least 10 % busy, and has run for 30 s, gives no leader to a process that is younger than 30 s, unless it is drained.
import assert from 'node:assert/strict'
import {
  isBusyLeader,
  isCpuSaturated,
  type LedShard,
  type NodeLoad,
  planTransfer,
  type PlannedTransfer,
  type TransferCause,
} from '@quorate/cluster'
import { type DirId, META_GROUP, type NodeUtilization } from '@quorate/protocol'
import type { Random } from '@quorate/runtime'
import type { NodeContext } from '../../base/context.ts'
import type { Replica } from '../../replication/group/replica.ts'
import type { IdleDetector } from '../../replication/heartbeat/idle-detector.ts'
import type { Replicas } from '../hosting/replicas.ts'
import type { PeerTransport } from '../../replication/links/peer-transport.ts'
import type { NodeSettings } from '../../base/settings.ts'
import type { MapHolder } from './map-holder.ts'
import { COLD_MS, type LoadReport, type LoadReports } from './load-reports.ts'
import type { SuccessorOptions, Successors } from './successors.ts'
import { CpuLoadMeter } from './cpu-load.ts'
import { type LeaderPreferenceDeps, preferredNodes, TransferBackoff } from './leader-preference.ts'
import type { PlanHolder } from './plan-holder.ts'
import { type ShardWork, ShardWorkMeter } from './shard-work.ts'
import { TRANSFER_MS_MAX } from '../../replication/group/transfer-tracker.ts'

export interface BalancerDeps
  extends Pick<NodeContext, 'self' | 'now' | 'effort' | 'starvation'>, LeaderPreferenceDeps {
  readonly random: Pick<Random, 'next'>
  readonly settings: Pick<NodeSettings, 'balanceLeadersMs'>
  readonly map: Pick<MapHolder, 'map' | 'node' | 'changeOf' | 'incarnationAt'>
  readonly plan: Pick<PlanHolder, 'record' | 'isDrained'>
  readonly loads: Pick<LoadReports, 'valid'>
  readonly successors: Pick<Successors, 'ranked'>
  readonly eligibility: { readonly hasExpiredCertificate: boolean }
  readonly replicas: Pick<Replicas, 'get' | 'all'>
  readonly idleness: Pick<IdleDetector, 'activityCount'>
  readonly pairs: Pick<PeerTransport, 'broadcastLater'>
}

/** Below this utilization, a node serves too little to notice a cold leader, and the new process would not warm up by waiting. */
const LOADED_PERCENT = 10
/** The pause after a failed transfer, because each attempt blocks writes. */
const FAILURE_BACKOFF_MS = 10_000
/**
 * A newly received leadership is kept for at least this many checks. Otherwise it would keep moving from node to node while leaders are
 * being spread.
 */
const COOLDOWN_CHECKS = 20
/** The minimum time that a leadership is kept before it is moved merely to lower costs. A recently started node is exempt. */
const SETTLED_MS = 300_000
/** For this long after any leading node was busy, nodes measure their shards' work, and do not colocate leaders for lack of load. */
const BUSY_MEMORY_MS = 60_000
/** The most work that a `load` frame can carry. */
const WORK_MAX = 2 ** 32 - 1

interface ReplicaScan {
  readonly led: readonly Replica[]
  /** For each group in `led`, when this node was first seen leading it. */
  readonly since: ReadonlyMap<number, number>
  /** True if any local replica has a backlog of entries to apply. */
  readonly someAreBehind: boolean
  readonly activityCount: number
}

/**
 * Each shard's leader decides whether to transfer its leadership, because only it knows which voters could take over.
 *
 * Two nodes that check at the same moment may act on outdated load reports. That is rare because check intervals are randomized, and
 * harmless because a later transfer corrects the surplus.
 *
 * The meta group's leader is not balanced, because it does almost no work.
 */
export class LeaderBalancer {
  readonly #deps: BalancerDeps
  /** The mean interval between checks, in ms. 0 disables balancing. */
  readonly #everyMs: number
  readonly #time: CpuLoadMeter
  readonly #work = new ShardWorkMeter()
  readonly #createdAt: number
  /** A preferred node may follow well and still fail as a leader, for example if it stalls under load. */
  readonly #backoff: TransferBackoff
  /** If the busiest shard changes every few seconds, leaders would follow it without end. */
  readonly #sheddingBackoff: TransferBackoff
  #nextCheckAt = 0
  #last: ReplicaScan | null = null
  /** True if this node gained or lost a leadership since the last tick. The next tick then sends a load report. */
  #changed = false
  /** When a node that leads shards was last seen busy. */
  #anyBusyAt = -Infinity
  /** When this node's machine last had no free CPU, within `BUSY_MEMORY_MS` of `#anyBusyAt`. */
  #cpuSaturatedAt = -Infinity
  /** Invariant: at most one batch is in flight, and it has at least one group. An empty batch would set its node's batch size to 0. */
  #inFlight: { readonly to: DirId; readonly groups: readonly number[]; readonly endsAt: number } | null = null
  /**
   * How many leaderships each node may receive at once. The limit starts small and doubles after each success, because a failed transfer
   * stalls every shard in the batch.
   */
  readonly #batchSizes = new Map<DirId, number>()

  constructor(deps: BalancerDeps) {
    this.#deps = deps
    this.#everyMs = deps.settings.balanceLeadersMs
    this.#createdAt = deps.now()
    this.#time = new CpuLoadMeter(deps.effort, this.#createdAt)
    this.#backoff = new TransferBackoff(COOLDOWN_CHECKS * this.#everyMs)
    this.#sheddingBackoff = new TransferBackoff(COOLDOWN_CHECKS * this.#everyMs)
    this.#scheduleCheck(this.#createdAt)
  }

  leadershipChanged(): void {
    this.#changed = true
  }

  tick(): void {
    const { self, plan, pairs, eligibility } = this.#deps
    const now = this.#deps.now()
    if (this.#everyMs === 0) return
    const due = now >= this.#nextCheckAt
    const { leaders: rule, preferLeaders } = plan.record.plan
    if (!due && !this.#changed) return
    this.#changed = false
    const { led, since, someAreBehind } = this.#scanReplicas(now)
    const cpu = this.#time.read(now)
    this.#rememberLoad({ leads: led.length, time: cpu }, now)
    const work = this.#measureWork(led, now)
    const time = withWork(cpu, work, 'most')
    // A drained node transfers away all its leaderships.
    const isDrained = plan.isDrained(self)
    // Withhold the load report while this node is drained or has an apply backlog, so that peers transfer no leaderships to it. A replica
    // with a backlog would not take over. Nor may a node lead after its certificate has expired.
    if (!someAreBehind && !isDrained && !eligibility.hasExpiredCertificate)
      pairs.broadcastLater({ type: 'load', leads: led.length, time })
    if (!due) return
    this.#scheduleCheck(now)
    this.#backoff.setPreference(preferLeaders)
    if (this.#waitsForTransfer(now)) return
    // A transfer is an election, which starved nodes may take seconds to finish, and their load reports say little.
    if (this.#deps.starvation.graceMs > 0 && !isDrained) return
    const isLoadedAndWarm = (time?.busyPercent ?? 0) >= LOADED_PERCENT && now - this.#createdAt >= COLD_MS
    const cause = isLoadedAndWarm && !isDrained ? 'balanceUnderLoad' : 'balance'
    const isPreferred = preferredNodes(this.#deps)
    const others = this.#otherLoads()
    for (const node of this.#batchSizes.keys()) if (!others.has(node)) this.#batchSizes.delete(node)
    const mayShed = rule === 'auto' && !isDrained && this.#wasAnyBusy(now)
    const dueBy = (backoff: TransferBackoff): Replica[] =>
      led.filter(({ group }) => backoff.isDue(group, since.get(group) ?? now, now))
    const transfer = planTransfer({
      self,
      own: { leads: led.length, time: withWork(cpu, work, 'least'), host: this.#machineOf(self) },
      others,
      rule,
      isDrained,
      wasAnyBusy: this.#wasAnyBusy(now),
      wasCpuSaturated: now - this.#cpuSaturatedAt < SETTLED_MS,
      workOf: (group) => work?.get(group)?.least ?? 0,
      isPreferred,
      maxTransfersTo: (node) => this.#batchSizes.get(node) ?? 1,
      shards: () => this.#shards(mayShed ? dueBy(this.#sheddingBackoff) : led, since, now, cause),
      returning: () =>
        dueBy(this.#backoff).map((replica) => this.#shard(replica, cause, true, { waitsForCommits: true })),
    })
    if (transfer === null) return
    if (isPreferred?.(transfer.to) === true && !isPreferred(self))
      for (const group of transfer.groups) this.#backoff.began(group, since.get(group) ?? now, now)
    else if (mayShed)
      for (const group of transfer.groups) this.#sheddingBackoff.began(group, since.get(group) ?? now, now)
    this.#begin(transfer, now)
  }

  #rememberLoad(own: LoadReport, now: number): void {
    const reports = [own, ...this.#deps.loads.valid().map(([, report]) => report)]
    if (reports.some(isBusyLeader)) this.#anyBusyAt = now
    if (this.#wasAnyBusy(now) && isCpuSaturated(own)) this.#cpuSaturatedAt = now
  }

  #wasAnyBusy(now: number): boolean {
    return now - this.#anyBusyAt < BUSY_MEMORY_MS
  }

  /** Returns the work of each led shard, or null without a current measurement. A cluster without a busy node measures nothing. */
  #measureWork(led: readonly Replica[], now: number): ReadonlyMap<number, ShardWork> | null {
    if (!this.#wasAnyBusy(now) || this.#time.hasDropped) {
      this.#work.reset()
      return null
    }
    const states = led.flatMap(({ group }) => {
      const state = this.#deps.replicas.get(group)?.shard?.state
      return state === undefined ? [] : [[group, state] as const]
    })
    return this.#work.read(new Map(states), now)
  }

  /** Sets the next check half to one and a half intervals from now, so that nodes do not check at the same moment. */
  #scheduleCheck(now: number): void {
    this.#nextCheckAt = now + this.#everyMs * (0.5 + this.#deps.random.next())
  }

  /** Scans the replicas in a single pass, since there may be a thousand. Reuses the previous result if there was no activity. */
  #scanReplicas(now: number): ReplicaScan {
    const { activityCount } = this.#deps.idleness
    if (this.#last?.activityCount === activityCount) return this.#last
    const led: Replica[] = []
    let someAreBehind = false
    for (const { replica } of this.#deps.replicas.all()) {
      if (replica.group !== META_GROUP && replica.isLeader) led.push(replica)
      someAreBehind ||= replica.isBehind
    }
    const before = this.#last?.since
    const since = new Map(led.map(({ group }) => [group, before?.get(group) ?? now]))
    this.#last = { led, since, someAreBehind, activityCount }
    return this.#last
  }

  #otherLoads(): Map<DirId, NodeLoad> {
    const reports = this.#deps.loads.valid()
    return new Map(
      reports.map(([node, { leads, time }]) => [node, { leads, time, host: this.#machineOf(node) }]),
    )
  }

  /** Returns the machine on which a node runs: its label `host`, or else the host in its address. */
  #machineOf(node: DirId): string {
    const { map, plan } = this.#deps
    const address = map.node(node)?.peerAddress ?? ''
    return plan.record.plan.labels[node]?.['host'] ?? address.slice(0, address.lastIndexOf(':'))
  }

  *#shards(
    led: readonly Replica[],
    since: ReplicaScan['since'],
    now: number,
    cause: TransferCause,
  ): Iterable<LedShard> {
    const { self, plan } = this.#deps
    const stayMs = plan.isDrained(self) ? 0 : COOLDOWN_CHECKS * this.#everyMs
    const isNew = now - this.#createdAt < SETTLED_MS
    for (const replica of led) {
      const ledMs = now - (since.get(replica.group) ?? now)
      if (ledMs >= stayMs) yield this.#shard(replica, cause, isNew || ledMs >= SETTLED_MS)
    }
  }

  #shard(replica: Replica, cause: TransferCause, isSettled: boolean, options?: SuccessorOptions): LedShard {
    const { group, raft } = replica
    const { map, successors } = this.#deps
    // During a membership change, the change itself determines the leader, so offer no successors.
    if (raft.configuration.outgoing.length > 0 || !raft.servesReads || map.changeOf(group) !== null)
      return { group, isSettled, successors: [] }
    const ranked = successors.ranked(replica, cause, options)
    return { group, isSettled, successors: ranked.map(({ node }) => node) }
  }

  /**
   * Returns true while a batch of transfers is in flight, because only one batch runs at a time. Also returns true if the batch has just
   * failed.
   */
  #waitsForTransfer(now: number): boolean {
    if (this.#inFlight === null) return false
    const { to, groups, endsAt } = this.#inFlight
    const failed = groups.some((group) => this.#deps.replicas.get(group)?.replica?.isLeader === true)
    if (failed && now < endsAt) return true
    this.#inFlight = null
    this.#batchSizes.set(to, failed ? 1 : 2 * groups.length)
    if (failed) this.#nextCheckAt = now + FAILURE_BACKOFF_MS
    return failed
  }

  #begin({ groups, to }: PlannedTransfer, now: number): void {
    assert(this.#inFlight === null, `transfers to ${to} begin during those to ${this.#inFlight?.to}`)
    assert(groups.length > 0, `the batch of transfers to ${to} is empty`)
    this.#inFlight = { to, groups, endsAt: now + TRANSFER_MS_MAX }
    for (const group of groups) {
      const replica = this.#deps.replicas.get(group)?.replica
      const voter = this.#deps.map.incarnationAt(group, to)
      if (replica !== undefined && voter !== null) replica.transferTo(voter)
    }
  }
}

function withWork(
  cpu: NodeUtilization | null,
  shards: ReadonlyMap<number, ShardWork> | null,
  bound: keyof ShardWork,
): NodeUtilization | null {
  if (cpu === null) return null
  if (shards === null) return { ...cpu, work: null }
  const total = [...shards.values()].reduce((sum, work) => sum + work[bound], 0)
  return { ...cpu, work: Math.min(WORK_MAX, total) }
}
