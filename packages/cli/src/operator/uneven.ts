// Finds the shard that has far more than its share of the bytes or of the work, and slots of it that could go elsewhere.
import type { PlanChange } from '@quorate/client'
import { counted } from './sizes.ts'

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

type Measure = 'bytes' | 'work'

/** Below that a shard is left alone: slots differ by chance, and moves cost something too. */
const RATIO_MIN = 1.5
/** Less than that is no burden, however uneven: 64 MB, and 500 operations a second. */
const SURPLUS_MIN: Readonly<Record<Measure, number>> = { bytes: 64_000_000, work: 500 }
const NAMES: Readonly<Record<Measure, string>> = { bytes: 'bytes', work: 'work' }

/** Returns the move that evens the cluster out most, bytes first; null if no shard has far more than its weight gives it. */
export function suggestSlotMove(shards: readonly ShardLoad[]): SlotSuggestion | null {
  return suggestBy('bytes', shards) ?? suggestBy('work', shards)
}

function suggestBy(measure: Measure, shards: readonly ShardLoad[]): SlotSuggestion | null {
  const expectedLoad = expectedLoadBy(measure, shards)
  const otherOf = expectedLoadBy(measure === 'bytes' ? 'work' : 'bytes', shards)
  const ratio = (one: ShardLoad): number => one[measure] / expectedLoad(one)
  const [giver] = shards.filter(({ slots }) => slots > 1).toSorted((one, other) => ratio(other) - ratio(one))
  if (giver === undefined || !(ratio(giver) >= RATIO_MIN)) return null
  const surplus = giver[measure] - expectedLoad(giver)
  if (surplus < SURPLUS_MIN[measure]) return null
  // A shard that has more than its share of the other kind would be the next to give slots away, perhaps the same ones.
  const isFree = (one: ShardLoad): boolean =>
    one[measure] < expectedLoad(one) && one[measure === 'bytes' ? 'work' : 'bytes'] <= otherOf(one)
  const [taker] = shards.filter(isFree).toSorted((one, other) => ratio(one) - ratio(other))
  if (taker === undefined) return null
  const moved = Math.min(surplus, expectedLoad(taker) - taker[measure])
  const slots = Math.min(giver.slots - 1, Math.max(1, Math.round((giver.slots * moved) / giver[measure])))
  const { shard: from } = giver
  const { shard: to } = taker
  return {
    change: { shards: { do: 'move', from, to, slots } },
    why: `shard ${from} has ${ratio(giver).toFixed(1)} times its share of the ${NAMES[measure]}: ${counted(slots, 'slot')} of its ${giver.slots} can move to shard ${to}`,
  }
}

/** Returns what each shard would have if its weight alone decided. */
function expectedLoadBy(measure: Measure, shards: readonly ShardLoad[]): (shard: ShardLoad) => number {
  const all = shards.reduce((sum, one) => sum + one[measure], 0)
  const weights = shards.reduce((sum, { weight }) => sum + weight, 0)
  return ({ weight }) => (all * weight) / weights
}
