// The section of the cluster plan that covers shards and their slots.
import { isNatural } from '../bytes/numbers.ts'
import type { GroupId } from '../identity.ts'
import { limits } from '../limits.ts'

/** Assigns `slots`, in ascending order, to the shard `to`. */
export interface SlotOrder {
  readonly to: GroupId
  readonly slots: readonly number[]
}

export interface SlotPlan {
  /** The relative weight of each shard, by id, which determines its fraction of the slots. The default is 1. */
  readonly weights: Readonly<Record<string, number>>
  /** The weights from before the current `orders`. Cancelling the change restores them. */
  readonly formerWeights: Readonly<Record<string, number>>
  /** The highest planned shard id. Every shard up to this id gets created. 0 if no additional shards were requested. */
  readonly lastShard: GroupId
  /** Shards that are being removed. They receive no slots, and are retired some time after their last slot has moved away. */
  readonly leaving: readonly GroupId[]
  /**
   * The desired owners of slots. Each slot appears at most once. Slots stay listed after they have moved, so that progress can be measured.
   */
  readonly orders: readonly SlotOrder[]
  /** How long a slot may stay frozen while it moves, in ms. */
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

/** Validates a parsed JSON value as a slot plan, and fills in defaults for missing fields. Returns null if it is invalid. */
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
