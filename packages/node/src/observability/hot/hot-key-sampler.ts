// Finds the busiest and the largest keys, and the busiest slots, of the shards that this node leads. It has no cost between samples.
//
// `rebalance plan` and `doctor` must tell one busy slot from many. Permanent counters would slow every request, and `/hot` needs an
// operator port and the right to read all keys. A client's status request therefore starts a sample of the slots, and the next request
// returns the result. That sample skips most requests of a busy node, because the dashboard keeps it running.
import { META_GROUP } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { keyFromName } from '@quorate/state-machine'
import type { NodeDeps } from '../../lifecycle/node-deps.ts'
import type { HotReport, NodeStatus, ShardTraffic } from '../../status.ts'
import { KeyCounts } from './key-counts.ts'
import { RunningSamples } from './running-samples.ts'
import { SlotCounts } from './slot-counts.ts'
import { type SampledShard, type ShardCoverage, SizeSample } from './size-sample.ts'

/** The length of each list of keys or prefixes in a report. */
const TOP_COUNT = 20
const TRAFFIC_SAMPLE_MS = 1_000
/** An older sample no longer describes the present traffic. */
const TRAFFIC_VALIDITY_MS = 10_000

interface LedShard extends SampledShard {
  /** The number of entries in the shard, with the pages and owner records of collections. `bytes` is their total size. */
  readonly keys: number
  readonly bytes: number
  readonly hasHadPages: boolean
}

type HotKeySamplerDeps = Pick<NodeDeps, 'now' | 'timers' | 'random' | 'map' | 'replicas'>

export class HotKeySampler {
  /** Null while no sample is running, so the servers then pay only for a null check. */
  counts: RunningSamples | null = null
  readonly #running = new RunningSamples()
  #trafficTimer: Timer | null = null
  #lastTraffic: {
    readonly at: number
    readonly epoch: number | undefined
    readonly shards: readonly ShardTraffic[]
  } | null = null
  readonly #deps: HotKeySamplerDeps
  #inFlight: Promise<HotReport> | null = null
  #end: () => void = () => undefined
  #isClosed = false

  constructor(deps: HotKeySamplerDeps) {
    this.#deps = deps
  }

  /** Samples for `durationMs` and resolves with the report. Concurrent callers share the sample in flight, so they add no cost. */
  sample(durationMs: number): Promise<HotReport> {
    this.#inFlight ??= this.#count(durationMs).finally(() => {
      this.#inFlight = null
    })
    return this.#inFlight
  }

  /** Returns the result of a recent sample of the slots, if there is one, and starts the next sample. */
  sampleTraffic(): Pick<NodeStatus, 'traffic'> {
    if (this.#running.bySlot === null && !this.#isClosed) this.#countSlots()
    const last = this.#lastTraffic
    // After a change of the map, a sampled slot may belong to another shard.
    if (last === null || last.epoch !== this.#deps.map.map?.epoch) return {}
    return this.#deps.now() - last.at > TRAFFIC_VALIDITY_MS ? {} : { traffic: last.shards }
  }

  /** Ends a running sample early, so that it does not delay the shutdown. */
  close(): void {
    this.#isClosed = true
    this.#trafficTimer?.cancel()
    this.#end()
  }

  #setRunning(samples: Partial<Pick<RunningSamples, 'byKey' | 'bySlot'>>): void {
    const { byKey, bySlot } = Object.assign(this.#running, samples)
    this.counts = byKey === null && bySlot === null ? null : this.#running
  }

  #countSlots(): void {
    const { now, timers, map } = this.#deps
    const startedAt = now()
    const bySlot = new SlotCounts()
    this.#setRunning({ bySlot })
    this.#trafficTimer = timers.after(TRAFFIC_SAMPLE_MS, () => {
      this.#setRunning({ bySlot: null })
      const at = now()
      const shards = bySlot.byShard(map.map?.slots ?? new Uint32Array(), (at - startedAt) / 1000)
      this.#lastTraffic = { at, epoch: map.map?.epoch, shards }
    })
  }

  async #count(durationMs: number): Promise<HotReport> {
    const { now, timers } = this.#deps
    const startedAt = now()
    const counts = new KeyCounts()
    this.#setRunning({ byKey: counts })
    const sample = new SizeSample(this.#deps, ledShards(this.#deps))
    await new Promise<void>((resolve) => {
      const timer: Timer = timers.after(this.#isClosed ? 0 : durationMs, resolve)
      this.#end = () => {
        timer.cancel()
        resolve()
      }
    })
    this.#setRunning({ byKey: null })
    sample.end()
    const shards = ledShards(this.#deps)
    const bytes = shards.reduce((sum, shard) => sum + shard.bytes, 0)
    const entries = shards.reduce((sum, shard) => sum + entriesOf(shard, sample.coverageOf(shard.group)), 0)
    // Extrapolate from the sample to all entries.
    const scale = sample.bytes === 0 ? 0 : Math.max(1, bytes / sample.bytes)
    return {
      seconds: Math.round(now() - startedAt) / 1000,
      shards: shards.map(({ group }) => group),
      operations: counts.keys.total,
      busiestKeys: counts.keys
        .top(TOP_COUNT)
        .map(({ name, weight }) => ({ key: keyFromName(name), operations: weight })),
      busiestPrefixes: counts.prefixes
        .top(TOP_COUNT)
        .map(({ name, weight }) => ({ prefix: keyFromName(name), operations: weight })),
      // The sample may have seen entries that were deleted since, or whose shard has another leader by now.
      entries: Math.max(entries, sample.entries),
      entriesSeen: sample.entries,
      largestKeys: sample
        .largest(TOP_COUNT)
        .map(({ name, weight }) => ({ key: keyFromName(name), bytes: weight })),
      largestPrefixes: sample.prefixes
        .top(TOP_COUNT)
        .map(({ name, weight }) => ({ prefix: keyFromName(name), bytes: Math.round(weight * scale) })),
    }
  }
}

/** Returns the number of entries without pages and owner records. A shard does not count those apart, so the sample has to tell. */
function entriesOf({ keys, bytes, hasHadPages }: LedShard, seen: ShardCoverage | undefined): number {
  if (!hasHadPages || seen === undefined) return keys
  if (seen.openRanges === 0) return seen.entries
  return seen.bytes === 0 ? keys : Math.min(keys, Math.round((seen.entries * bytes) / seen.bytes))
}

function ledShards({ map, replicas }: HotKeySamplerDeps): LedShard[] {
  const owners = map.map?.slots ?? new Uint32Array()
  return [...replicas.all()].flatMap(({ replica: { group, isLeader }, shard }) => {
    if (!isLeader || shard === null || group === META_GROUP) return []
    const { keys, bytes } = shard.state.stats
    const slots = [...owners.keys()].filter((slot) => owners[slot] === group)
    return [{ group, shard, slots, keys, bytes, hasHadPages: shard.state.hasHadPages }]
  })
}
