// The part of the plan that is about shards and their slots.
import { isNatural } from '../bytes/numbers.ts'
import type { GroupId } from '../identity.ts'
import { limits } from '../limits.ts'

/** Slots that shall be at a shard, ascending. */
export interface SlotOrder {
  readonly to: GroupId
  readonly slots: readonly number[]
}

export interface SlotPlan {
  /** Shares of slots that shards should have beside each other, by id; 1 for those that are not named. */
  readonly weights: Readonly<Record<string, number>>
  /** The weights from before the orders: a cancel brings them back. */
  readonly formerWeights: Readonly<Record<string, number>>
  /** The highest id of a shard that shall be there: all up to it are opened. 0 = nobody asked for more shards. */
  readonly lastShard: GroupId
  /** Shards that get no slots, and are retired some time after they have given all of theirs away. */
  readonly leaving: readonly GroupId[]
  /** Where slots shall be; each is named once at most. Those that are there already show how far a change has come. */
  readonly orders: readonly SlotOrder[]
  /** Longest time for which a slot may stand still while it moves, ms. */
  readonly maxPauseMs: number
}

export const noSlotPlan: SlotPlan = {
  weights: {},
  formerWeights: {},
  lastShard: 0,
  leaving: [],
  orders: [],
  maxPauseMs: 1_000,
}

/** Returns a plan from JSON with its missing fields; null if it is none. */
export function parseSlotPlan(input: unknown): SlotPlan | null {
  if (!isRecord(input)) return null
  const plan = { ...noSlotPlan, ...input } as Record<keyof SlotPlan, unknown>
  const isValid =
    areWeights(plan.weights) &&
    areWeights(plan.formerWeights) &&
    isNatural(plan.lastShard) &&
    isNatural(plan.maxPauseMs) &&
    Array.isArray(plan.leaving) &&
    plan.leaving.every(isNatural) &&
    Array.isArray(plan.orders) &&
    plan.orders.every(isOrder)
  return isValid ? (plan as unknown as SlotPlan) : null
}

const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const areWeights = (value: unknown): boolean => isRecord(value) && Object.values(value).every(isWeight)

const isWeight = (value: unknown): boolean => typeof value === 'number' && value > 0 && Number.isFinite(value)

const isOrder = (value: unknown): boolean =>
  isRecord(value) && isNatural(value['to']) && Array.isArray(value['slots']) && areSlots(value['slots'])

const areSlots = (slots: readonly unknown[]): boolean =>
  slots.every(
    (slot, at) => isNatural(slot) && slot < limits.slots && (at === 0 || slot > (slots[at - 1] as number)),
  )
