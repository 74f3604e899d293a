// Finds the shard that has far more than its share of the bytes or of the work, and slots of it that could go elsewhere.
import type { PlanChange } from '@quorate/client'
import { pluralize } from './sizes.ts'

export interface ShardLoad {
  readonly shard: number
  readonly slots: number
  readonly weight: number
  readonly bytes: number
  /** Reads and changes, per second. */
  readonly work: number
}

export interface SlotSuggestion {
  readonly change: PlanChange
  /** Says why, as a sentence. */
  readonly why: string
}

type LoadMetric = 'bytes' | 'work'

/** Below that a shard is left alone: slots differ by chance, and moves cost something too. */
const RATIO_MIN = 1.5
/** Less than that is no burden, however uneven: 64 MB, and 500 operations a second. */
const SURPLUS_MIN: Readonly<Record<LoadMetric, number>> = { bytes: 64_000_000, work: 500 }
const NAMES: Readonly<Record<LoadMetric, string>> = { bytes: 'bytes', work: 'work' }

/** Returns the move that evens the cluster out most, bytes first; null if no shard has far more than its weight gives it. */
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
  // A shard that has more than its share of the other kind would be the next to give slots away, perhaps the same ones.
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

/** Returns what each shard would have if its weight alone decided. */
function expectedLoadBy(metric: LoadMetric, shards: readonly ShardLoad[]): (shard: ShardLoad) => number {
  const all = shards.reduce((sum, one) => sum + one[metric], 0)
  const weights = shards.reduce((sum, { weight }) => sum + weight, 0)
  return ({ weight }) => (all * weight) / weights
}
