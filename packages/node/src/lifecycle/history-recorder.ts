// Samples the node's counters once a second, so that the dashboard shows the same last minutes to every viewer. It only reads counters that
// exist anyway, and so adds nothing to a request.
import {
  applicationReads,
  HISTORY_SAMPLES,
  type HistorySample,
  type NodeHistory,
  type NodeReadCounter,
} from '@quorate/protocol'
import type { CpuLoad, ProcessMemory } from '@quorate/runtime'
import { type ShardCounts, zeroShardCounts } from '@quorate/state-machine'
import { durationBoundsMs } from '@quorate/storage'
import type { NodeContext } from '../base/context.ts'
import type { EligibilityMonitor } from '../control/eligibility/eligibility-monitor.ts'
import type { HostedReplica } from '../control/hosting/host-replica.ts'
import type { Replicas } from '../control/hosting/replicas.ts'
import type { MapHolder } from '../control/members/map-holder.ts'
import type { NodeViews } from '../control/members/node-views.ts'
import type { SlotMovesHolder } from '../control/members/slot-moves-holder.ts'
import type { PeerHealth } from '../replication/heartbeat/peer-health.ts'
import type { NearClients } from '../shard/near/near-clients.ts'
import type { RequestDurations, RequestKind } from '../status.ts'

/** Keeps the whole history within one frame. */
const SILENT_NAMES_MAX = 64

export interface HistoryRecorderDeps extends Pick<NodeContext, 'self' | 'now' | 'clock'> {
  readonly boot: number
  readonly effort: Pick<CpuLoad, 'busyMs'> | undefined
  readonly processMemory: Pick<ProcessMemory, 'usedBytes'> | null
  readonly map: Pick<MapHolder, 'map' | 'changes'>
  readonly slotMoves: Pick<SlotMovesHolder, 'moves'>
  readonly nodes: Pick<NodeViews, 'isActive'>
  readonly peerHealth: Pick<PeerHealth, 'clockAheadMs'>
  readonly eligibility: Pick<EligibilityMonitor, 'meanWriteMs'>
  readonly nearClients: Pick<NearClients, 'counts'>
  readonly replicas: Pick<Replicas, 'all' | 'get'>
}

/** The counters of the client port. */
export interface RequestTotals {
  readonly operations: Readonly<Record<RequestKind, number>>
  readonly corrections: Readonly<Record<NodeReadCounter, number>>
  readonly durations: Pick<RequestDurations, RequestKind>
}

const noRequests: RequestTotals = {
  operations: { read: 0, write: 0 },
  corrections: { falseHits: 0, falseMisses: 0, unseenMisses: 0, redisHits: 0, redisMisses: 0 },
  durations: { read: { counts: [], sumMs: 0 }, write: { counts: [], sumMs: 0 } },
}

/** The counters at one moment. */
interface Totals extends Readonly<Record<NodeReadCounter | 'reads' | 'writes' | 'nearHits', number>> {
  /** Monotonic time in ms. */
  readonly at: number
  readonly durations: readonly number[]
  readonly durationMs: number
  readonly busyMs: number
  readonly replicas: ReadonlyMap<number, Readonly<ShardCounts>>
}

export class HistoryRecorder {
  readonly #deps: HistoryRecorderDeps
  /** The wall clock's lead over the monotonic clock at the start. With it, all nodes end their samples at the same moments. */
  readonly #phaseMs: number
  /** Invariant: one sample for each second, the last of which has the number `#running - 1`. */
  readonly #samples: HistorySample[] = []
  /** The number of the second that is being counted. */
  #running: number
  #before: Totals
  #movesReplicas = false
  #movesSlots = false

  constructor(deps: HistoryRecorderDeps) {
    this.#deps = deps
    const now = deps.now()
    this.#phaseMs = deps.clock.wallMs() - now
    this.#running = this.#secondAt(now)
    this.#before = this.#totalsAt(now, noRequests)
  }

  /** `now` is monotonic time in ms. `counts` is undefined until the client port is open. */
  tick(now: number, counts: RequestTotals | undefined): void {
    // A short move can begin and end between two samples.
    this.#movesReplicas ||= this.#deps.map.changes.size > 0
    this.#movesSlots ||= this.#deps.slotMoves.moves.length > 0
    const seconds = this.#secondAt(now) - this.#running
    if (seconds <= 0) return
    const totals = this.#totalsAt(now, counts ?? noRequests)
    // After a stall, the seconds that it covered share what was counted.
    const sample = { ...this.#activityUntil(totals, seconds), ...this.#state() }
    for (let left = Math.min(seconds, HISTORY_SAMPLES); left > 1; left -= 1)
      this.#samples.push({ ...sample, elections: 0 })
    this.#samples.push(sample)
    this.#samples.splice(0, this.#samples.length - HISTORY_SAMPLES)
    this.#running += seconds
    this.#before = totals
    this.#movesReplicas = false
    this.#movesSlots = false
  }

  /** Returns the samples from the number `first` on. */
  read(first: number): NodeHistory {
    const { self, boot, clock, now, peerHealth } = this.#deps
    const samples = this.#samples.slice(Math.max(0, first - (this.#running - this.#samples.length)))
    const agreedMs = clock.wallMs() - (peerHealth.clockAheadMs() ?? 0)
    return {
      boot,
      dirId: self,
      first: this.#running - samples.length,
      offsetSeconds: Math.round((agreedMs - now() - this.#phaseMs) / 1000),
      boundsMs: durationBoundsMs,
      samples,
    }
  }

  #secondAt(now: number): number {
    return Math.floor((now + this.#phaseMs) / 1000)
  }

  #shards(): (Pick<HostedReplica, 'replica'> & Pick<NonNullable<HostedReplica['shard']>, 'state'>)[] {
    return [...this.#deps.replicas.all()].flatMap(({ replica, shard }) =>
      shard === null ? [] : [{ replica, state: shard.state }],
    )
  }

  #totalsAt(at: number, { operations, corrections, durations: { read, write } }: RequestTotals): Totals {
    return {
      at,
      ...corrections,
      reads: operations.read,
      writes: operations.write,
      nearHits: this.#deps.nearClients.counts.reads,
      durations: read.counts.map((count, bucket) => count + (write.counts[bucket] ?? 0)),
      durationMs: read.sumMs + write.sumMs,
      busyMs: this.#deps.effort?.busyMs() ?? 0,
      replicas: new Map(this.#shards().map(({ replica, state }) => [replica.group, { ...state.counts }])),
    }
  }

  #activityUntil(now: Totals, seconds: number): Omit<HistorySample, keyof NodeState> {
    const before = this.#before
    const ofNode = (counter: Exclude<keyof Totals, 'durations' | 'replicas'>): number =>
      (now[counter] - before[counter]) / seconds
    // A replica's counters fall when it installs a snapshot. Such a second adds nothing.
    const ofGroups = (groups: readonly number[], counter: keyof ShardCounts): number =>
      sumOf(groups, (group) => {
        const countOf = ({ replicas }: Totals): number => (replicas.get(group) ?? zeroShardCounts)[counter]
        return Math.max(0, countOf(now) - countOf(before)) / seconds
      })
    const hosted = [...now.replicas.keys()]
    // A follower that catches up, or a replica that has just been loaded, replays removals that happened long ago.
    const led = hosted.filter(
      (group) => before.replicas.has(group) && this.#deps.replicas.get(group)?.replica.isLeader === true,
    )
    const durations = now.durations.map((count, at) => (count - (before.durations[at] ?? 0)) / seconds)
    return {
      ms: hundredths(ofNode('at')),
      reads: ofNode('reads'),
      writes: ofNode('writes'),
      ...applicationReads((counter) => ofGroups(hosted, counter), ofNode, ofNode('nearHits')),
      evictions: ofGroups(led, 'evictions'),
      expiries: ofGroups(led, 'expiries'),
      durations: durations.slice(0, durations.findLastIndex((count) => count > 0) + 1),
      durationMs: hundredths(ofNode('durationMs')),
      busyMs: this.#deps.effort === undefined ? null : hundredths(ofNode('busyMs')),
    }
  }

  #state(): NodeState {
    const { map, nodes, eligibility, processMemory } = this.#deps
    const shards = this.#shards()
    const led = shards.filter(({ replica }) => replica.isLeader).map(({ state }) => state.stats)
    const elected = shards.filter(({ replica }) => replica.recentElections.hasHappenedSince(this.#before.at))
    const members = map.map?.nodes ?? []
    const silent = members.filter(({ dirId }) => !nodes.isActive(dirId))
    return {
      diskMs: eligibility.meanWriteMs,
      memoryBytes: processMemory?.usedBytes() ?? null,
      slots: sumOf(led, ({ slots }) => slots),
      keys: sumOf(led, ({ keys }) => keys),
      bytes: sumOf(led, ({ bytes }) => bytes),
      elections: elected.length,
      members: members.length,
      silent: silent.slice(0, SILENT_NAMES_MAX).map(({ name }) => name),
      movesReplicas: this.#movesReplicas,
      movesSlots: this.#movesSlots,
    }
  }
}

type NodeState = Pick<
  HistorySample,
  | 'diskMs'
  | 'memoryBytes'
  | 'slots'
  | 'keys'
  | 'bytes'
  | 'elections'
  | 'members'
  | 'silent'
  | 'movesReplicas'
  | 'movesSlots'
>

const sumOf = <T>(items: readonly T[], valueOf: (item: T) => number): number =>
  items.reduce((sum, item) => sum + valueOf(item), 0)

const hundredths = (value: number): number => Math.round(value * 100) / 100
