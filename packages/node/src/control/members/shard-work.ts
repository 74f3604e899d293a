// Measures the work of the shards that this node leads, for leader placement. It samples counters that exist anyway, so requests pay nothing.
import type { ShardState } from '@quorate/state-machine'

type Counters = Pick<ShardState, 'counts' | 'lastVersion'>

/** A rate covers at least this time, and about twice as much at most. A jump of versions, as in a slot move, is thus soon forgotten. */
const WINDOW_MS = 1_000
/** A write costs its leader about as much as this many reads. */
const READS_PER_WRITE = 3
/** Every shard has at least this much work, so that a few stray requests decide nothing, and idle shards are spread by their number. */
const IDLE_WORK = 5

interface Sample {
  readonly at: number
  readonly total: number
}

export class ShardWorkMeter {
  /** Invariant: `older` was taken at least `WINDOW_MS` before `newer`. */
  #samples = new Map<number, { readonly older: Sample | null; readonly newer: Sample }>()

  /**
   * Returns the work of each shard in reads per second, and forgets all other shards. Returns null while a shard is too new to be measured,
   * because the node would seem to have less work than it has.
   */
  read(shards: ReadonlyMap<number, Counters>, now: number): ReadonlyMap<number, number> | null {
    const before = this.#samples
    const work = new Map<number, number>()
    this.#samples = new Map()
    for (const [group, { counts, lastVersion }] of shards) {
      const sample = { at: now, total: counts.hits + counts.misses + READS_PER_WRITE * lastVersion }
      const known = before.get(group) ?? { older: null, newer: sample }
      const samples = now - known.newer.at >= WINDOW_MS ? { older: known.newer, newer: sample } : known
      this.#samples.set(group, samples)
      if (samples.older !== null) work.set(group, IDLE_WORK + rateBetween(samples.older, sample))
    }
    return work.size === shards.size ? work : null
  }

  reset(): void {
    this.#samples.clear()
  }
}

/** The counters of reads start again at 0 when a replica loads its state. */
const rateBetween = (from: Sample, to: Sample): number =>
  Math.round((1_000 * Math.max(0, to.total - from.total)) / (to.at - from.at))
