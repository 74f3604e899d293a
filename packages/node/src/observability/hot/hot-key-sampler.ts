// Finds the busiest and the largest keys, and the busiest slots, of the shards that this node leads. It has no cost between samples.
//
// `rebalance plan` and `doctor` must tell one busy slot from many. Permanent counters would slow every request, and `/hot` needs an
// operator port and the right to read all keys. A client's status request therefore starts a sample of the slots, and the next request
// returns the result. That sample skips most requests of a busy node, because the dashboard keeps it running.
import { META_GROUP } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { keyFromName, keyName } from '@quorate/state-machine'
import type { NodeDeps } from '../../lifecycle/node-deps.ts'
import type { HotReport, NodeStatus, ShardTraffic } from '../../status.ts'
import { KeyCounts } from './key-counts.ts'
import { RunningSamples } from './running-samples.ts'
import { SlotCounts } from './slot-counts.ts'
import { type SampledShard, type ShardCoverage, SizeSample } from './size-sample.ts'

/** The length of each list of keys or prefixes in a report. */
const TOP_COUNT = 20
/** Each sample adds work to every request, so only this many run at once. */
const SAMPLES_MAX = 4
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
  /** The running samples of keys, by their prefix. */
  readonly #inFlight = new Map<string, Promise<HotReport>>()
  readonly #ends = new Set<() => void>()
  #isClosed = false

  constructor(deps: HotKeySamplerDeps) {
    this.#deps = deps
  }

  /** Null unless a sample of keys is running. */
  get keyCounts(): Pick<RunningSamples, 'add' | 'accessed'> | null {
    return this.#running.byKey.length === 0 ? null : this.#running
  }

  /** Samples for `durationMs` and resolves with the report. Concurrent callers with the same prefix share a sample, so they add no cost. */
  sample(durationMs: number, prefix: Uint8Array): Promise<HotReport> {
    const below = keyName(prefix)
    let report = this.#inFlight.get(below)
    if (report !== undefined) return report
    if (this.#inFlight.size === SAMPLES_MAX)
      return Promise.reject(
        new Error(`${SAMPLES_MAX} samples of other prefixes are running; try again later`),
      )
    report = this.#count(durationMs, below).finally(() => this.#inFlight.delete(below))
    this.#inFlight.set(below, report)
    return report
  }

  /** Returns the result of a recent sample of the slots, if there is one, and starts the next sample. */
  sampleTraffic(): Pick<NodeStatus, 'traffic'> {
    if (this.#running.bySlot === null && !this.#isClosed) this.#countSlots()
    const last = this.#lastTraffic
    // After a change of the map, a sampled slot may belong to another shard.
    if (last === null || last.epoch !== this.#deps.map.map?.epoch) return {}
    return this.#deps.now() - last.at > TRAFFIC_VALIDITY_MS ? {} : { traffic: last.shards }
  }

  /** Ends the running samples early, so that they do not delay the shutdown. */
  close(): void {
    this.#isClosed = true
    this.#trafficTimer?.cancel()
    for (const end of this.#ends) end()
  }

  #setRunning(samples: Partial<Pick<RunningSamples, 'byKey' | 'bySlot'>>): void {
    const { byKey, bySlot } = Object.assign(this.#running, samples)
    this.counts = byKey.length === 0 && bySlot === null ? null : this.#running
  }

  /** Followers report too, because they answer stale reads. */
  #setKeyCounts(byKey: readonly KeyCounts[]): void {
    this.#setRunning({ byKey })
    for (const { shard } of this.#deps.replicas.all())
      if (shard !== null) shard.state.onAccess = byKey.length === 0 ? null : this.#running.accessed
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

  async #count(durationMs: number, below: string): Promise<HotReport> {
    const { now, timers } = this.#deps
    const startedAt = now()
    const counts = new KeyCounts(below)
    this.#setKeyCounts([...this.#running.byKey, counts])
    const sample = new SizeSample(this.#deps, ledShards(this.#deps), below)
    await new Promise<void>((resolve) => {
      const end = (): void => {
        timer.cancel()
        this.#ends.delete(end)
        resolve()
      }
      const timer: Timer = timers.after(this.#isClosed ? 0 : durationMs, end)
      this.#ends.add(end)
    })
    this.#setKeyCounts(this.#running.byKey.filter((other) => other !== counts))
    sample.end()
    const shards = ledShards(this.#deps)
    const entries = shards.reduce((sum, shard) => sum + entriesOf(shard, sample.coverageOf(shard.group)), 0)
    const busiest = counts.prefixes.top(TOP_COUNT)
    return {
      seconds: Math.round(now() - startedAt) / 1000,
      shards: shards.map(({ group }) => group),
      operations: counts.keys.total,
      busiestKeys: counts.keys
        .top(TOP_COUNT)
        .map(({ name, weight }) => ({ key: keyFromName(name), operations: weight })),
      busiestPrefixes: busiest.map(({ name, weight }) => ({ prefix: keyFromName(name), operations: weight })),
      accesses: counts
        .accessesByPrefix(
          TOP_COUNT,
          busiest.map(({ name }) => name),
        )
        .map(withPrefix),
      // The sample may have seen entries that were deleted since, or whose shard has another leader by now.
      entries: Math.max(entries, sample.entries),
      entriesSeen: sample.entries,
      largestKeys: sample
        .largestKeys(TOP_COUNT)
        .map(({ name, weight }) => ({ key: keyFromName(name), bytes: weight })),
      largestPrefixes: sample.largestPrefixes(TOP_COUNT).map(withPrefix),
      unsampledBytes: sample.unsampledBytes,
    }
  }
}

const withPrefix = <T extends { readonly name: string }>({ name, ...counts }: T) => ({
  prefix: keyFromName(name),
  ...counts,
})

/** Returns the number of entries without pages and owner records. A shard does not count those apart, so the sample has to tell. */
function entriesOf({ keys, bytes, hasHadPages }: LedShard, seen: ShardCoverage | undefined): number {
  if (!hasHadPages || seen === undefined) return keys
  if (seen.openWalks === 0) return seen.entries
  return seen.bytes === 0 ? keys : Math.min(keys, Math.round((seen.entries * bytes) / seen.bytes))
}

function ledShards({ replicas }: HotKeySamplerDeps): LedShard[] {
  return [...replicas.all()].flatMap(({ replica: { group, isLeader }, shard }) => {
    if (!isLeader || shard === null || group === META_GROUP) return []
    const { keys, bytes } = shard.state.stats
    return [{ group, shard, keys, bytes, hasHadPages: shard.state.hasHadPages }]
  })
}
