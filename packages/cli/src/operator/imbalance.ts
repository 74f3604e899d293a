// Finds a shard with a disproportionate amount of data or traffic, and suggests moving some of its slots.
//
// No move divides a slot, so a very large or busy slot never makes its shard a source. It only keeps its shard from being a target. Each
// move brings the remaining load of two shards closer to their shares, so the suggestions end while that load is steady.
import type { PlanChange } from '@quorate/client'
import { pluralize } from '@quorate/inspection'

export interface ShardLoad {
  readonly shard: number
  readonly slots: number
  readonly weight: number
  readonly bytes: number
  /** Reads and writes per second. */
  readonly work: number
  /** The part of `bytes` and `work` that lies in single large or busy slots. */
  readonly indivisible?: Readonly<Record<LoadMetric, number>>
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

function suggestBy(metric: LoadMetric, whole: readonly ShardLoad[]): SlotSuggestion | null {
  const shards = whole.map(divisiblePartOf)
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
  const occupied = new Set(whole.filter(hasHeavySlot).map(({ shard }) => shard))
  const [target] = shards
    .filter((one) => isFree(one) && !occupied.has(one.shard))
    .toSorted((one, other) => ratio(one) - ratio(other))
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

const divisiblePartOf = ({ indivisible, ...shard }: ShardLoad): ShardLoad => ({
  ...shard,
  bytes: Math.max(0, shard.bytes - (indivisible?.bytes ?? 0)),
  work: Math.max(0, shard.work - (indivisible?.work ?? 0)),
})

const hasHeavySlot = ({ indivisible }: ShardLoad): boolean =>
  indivisible !== undefined &&
  (indivisible.bytes >= SURPLUS_MIN.bytes || indivisible.work >= SURPLUS_MIN.work)

/** Returns a function that gives the load a shard would have if load were proportional to weight. */
function expectedLoadBy(metric: LoadMetric, shards: readonly ShardLoad[]): (shard: ShardLoad) => number {
  const all = shards.reduce((sum, one) => sum + one[metric], 0)
  const weights = shards.reduce((sum, { weight }) => sum + weight, 0)
  return ({ weight }) => (all * weight) / weights
}
