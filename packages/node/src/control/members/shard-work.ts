// Measures the work of the shards that this node leads, for leader placement. It samples counters that exist anyway, so requests pay nothing.
//
// Timing each shard would cost every request, so a costly script or a large value weighs no more than a small operation.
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

interface History {
  /** Invariant: `older` was taken at least `WINDOW_MS` before `newer`. */
  readonly older: Sample | null
  readonly newer: Sample
  /** The rate in the window that ended at `older`. */
  readonly formerRate: number | null
}

/**
 * A shard's work in the last two windows, in reads per second. The windows of two nodes differ, so a change of the whole load looks like an
 * imbalance for a moment. A node therefore plans with its `least` work, and reports its `most`.
 */
export interface ShardWork {
  readonly least: number
  readonly most: number
}

export class ShardWorkMeter {
  #histories = new Map<number, History>()

  /**
   * Returns the work of each shard, and forgets all other shards. Returns null while a shard is too new to be measured, because the node
   * would seem to have less work than it has.
   */
  read(shards: ReadonlyMap<number, Counters>, now: number): ReadonlyMap<number, ShardWork> | null {
    const before = this.#histories
    const work = new Map<number, ShardWork>()
    this.#histories = new Map()
    for (const [group, { counts, lastVersion }] of shards) {
      const sample = { at: now, total: counts.hits + counts.misses + READS_PER_WRITE * lastVersion }
      const history = advance(before.get(group), sample)
      this.#histories.set(group, history)
      if (history.older === null) continue
      const rate = rateBetween(history.older, sample)
      const rates = [rate, history.formerRate ?? rate]
      work.set(group, { least: IDLE_WORK + Math.min(...rates), most: IDLE_WORK + Math.max(...rates) })
    }
    return work.size === shards.size ? work : null
  }

  reset(): void {
    this.#histories.clear()
  }
}

function advance(history: History | undefined, sample: Sample): History {
  if (history === undefined) return { older: null, newer: sample, formerRate: null }
  const { older, newer } = history
  if (sample.at - newer.at < WINDOW_MS) return history
  return { older: newer, newer: sample, formerRate: older === null ? null : rateBetween(older, newer) }
}

/** The counters of reads start again at 0 when a replica loads its state. */
const rateBetween = (from: Sample, to: Sample): number =>
  Math.round((1_000 * Math.max(0, to.total - from.total)) / (to.at - from.at))
