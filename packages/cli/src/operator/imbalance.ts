// Finds a shard with a disproportionate amount of data or traffic, and suggests moving some of its slots.
import type { PlanChange } from '@quorate/client'
import { pluralize } from './sizes.ts'

export interface ShardLoad {
  readonly shard: number
  readonly slots: number
  readonly weight: number
  readonly bytes: number
  /** Reads and writes per second. */
  readonly work: number
}

export interface SlotSuggestion {
  readonly change: PlanChange
  /** A sentence that explains the suggestion. */
  readonly why: string
}

type LoadMetric = 'bytes' | 'work'

/** A shard is only rebalanced above this multiple of its expected load, because some imbalance is random and moves have a cost too. */
const RATIO_MIN = 1.5
/** An excess below 64 MB or 500 operations per second is ignored, however large the ratio is. */
const SURPLUS_MIN: Readonly<Record<LoadMetric, number>> = { bytes: 64_000_000, work: 500 }
const NAMES: Readonly<Record<LoadMetric, string>> = { bytes: 'bytes', work: 'work' }

/**
 * Returns the move that best evens out the load, considering bytes before traffic. Returns null if no shard far exceeds the load expected
 * for its weight.
 */
export function suggestSlotMove(shards: readonly ShardLoad[]): SlotSuggestion | null {
  return suggestBy('bytes', shards) ?? suggestBy('work', shards)
}

function suggestBy(metric: LoadMetric, shards: readonly ShardLoad[]): SlotSuggestion | null {
  const expectedLoad = expectedLoadBy(metric, shards)
  const expectedOtherLoad = expectedLoadBy(metric === 'bytes' ? 'work' : 'bytes', shards)
  const ratio = (one: ShardLoad): number => one[metric] / expectedLoad(one)
  const [source] = shards.filter(({ slots }) => slots > 1).toSorted((one, other) => ratio(other) - ratio(one))
  if (source === undefined || !(ratio(source) >= RATIO_MIN)) return null
  const surplus = source[metric] - expectedLoad(source)
  if (surplus < SURPLUS_MIN[metric]) return null
  // The target must not be overloaded in either bytes or traffic. Otherwise it would be the next shard to give up slots, possibly those it
  // has just received.
  const isFree = (one: ShardLoad): boolean =>
    one[metric] < expectedLoad(one) && one[metric === 'bytes' ? 'work' : 'bytes'] <= expectedOtherLoad(one)
  const [target] = shards.filter(isFree).toSorted((one, other) => ratio(one) - ratio(other))
  if (target === undefined) return null
  const moved = Math.min(surplus, expectedLoad(target) - target[metric])
  const slots = Math.min(source.slots - 1, Math.max(1, Math.round((source.slots * moved) / source[metric])))
  const { shard: from } = source
  const { shard: to } = target
  return {
    change: { shards: { do: 'move', from, to, slots } },
    why: `shard ${from} has ${ratio(source).toFixed(1)} times its share of the ${NAMES[metric]}: ${pluralize(slots, 'slot')} of its ${source.slots} can move to shard ${to}`,
  }
}

/** Returns a function that gives the load a shard would have if load were proportional to weight. */
function expectedLoadBy(metric: LoadMetric, shards: readonly ShardLoad[]): (shard: ShardLoad) => number {
  const all = shards.reduce((sum, one) => sum + one[metric], 0)
  const weights = shards.reduce((sum, { weight }) => sum + weight, 0)
  return ({ weight }) => (all * weight) / weights
}
