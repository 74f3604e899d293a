// Turns an operator's request about shards and slots into a new slot plan. Invalid input is refused before anything is proposed.
//
// A change moves as few slots as possible. A cancel removes the moves and restores the old weights.
//
// By rendezvous hashing, a new shard gets the slots that favour it most, in proportion to its weight. A cluster is bootstrapped with the
// same ranking, so adding a shard to it and removing that shard again puts every slot back.
import {
  validateMaxBytes,
  type GroupId,
  limits,
  META_GROUP,
  noSlotPlan,
  type ShardChange,
  type ShardMap,
  type SlotPlan,
} from '@quorate/protocol'
import {
  badRequest,
  requireInteger,
  requireArray,
  requireObject,
  PlanRefusedError,
  formatInput,
} from '../validate-input.ts'
import { lastGroupOf, SHARDS_MAX } from './change-slots.ts'
import type { SlotFields } from './slot-fields.ts'
import { SlotDraft } from './slot-draft.ts'

/** A shard with a thousandth of another one's weight has few slots or none. */
const WEIGHT_MIN = 0.001
const WEIGHT_MAX = 1_000

interface SlotPlanDraft {
  readonly slots: SlotDraft
  readonly leaving: Set<GroupId>
  lastShard: GroupId
}

/** `maxBytes` is the cluster's size limit; 0 means no limit. */
export function changeSlotPlan(
  fields: SlotFields,
  plan: SlotPlan,
  input: unknown,
  maxBytes: number,
): SlotPlan {
  const { map } = fields
  const change = requireObject(input, 'shards') as unknown as ShardChange
  const handler = Object.hasOwn(changeHandlers, formatInput(change.do)) ? changeHandlers[change.do] : null
  if (handler === null) return badRequest(`unknown shard operation ${formatInput(change.do)}`)
  const draft = draftOf(map, lastGroupOf(fields), plan)
  const before = draft.slots.weights.size
  handler(change as never, draft)
  const { size } = draft.slots.weights
  if (size + draft.leaving.size > SHARDS_MAX) badRequest(`a cluster can have at most ${SHARDS_MAX} shards`)
  const fault = size > before ? validateMaxBytes(maxBytes, size) : null
  // Refuse only if this change causes the violation. If the shards were already below their minimum size, that was deliberate.
  if (fault !== null && validateMaxBytes(maxBytes, before) === null)
    throw new PlanRefusedError('UNSAFE', fault)
  return planOf(fields, plan, draft)
}

/**
 * Returns the plan with its pending slot moves cancelled. Moves in flight are then rolled back, because the plan no longer assigns their
 * slots to the target.
 *
 * A shard that was being removed and is already empty is still retired, because an empty shard is useless.
 */
export function withoutSlotMoves(fields: SlotFields, plan: SlotPlan): SlotPlan {
  if (plan === noSlotPlan) return plan
  const { map, slots } = fields
  const lastShard = lastGroupOf(fields)
  // Do not retire a shard with an incoming move, because slots may still arrive and be stuck there. A planned shard that has not been
  // opened yet will never be opened after this cancellation.
  const isEmpty = (shard: GroupId): boolean =>
    shard <= lastShard && !map.slots.includes(shard) && slots.moves.every(({ to }) => to !== shard)
  return {
    ...plan,
    weights: areOrdersDone(fields, plan) ? plan.weights : plan.formerWeights,
    lastShard,
    leaving: plan.leaving.filter(isEmpty),
    orders: [],
  }
}

/** Whether every slot is at its planned shard, and none is in transit. */
export const areOrdersDone = ({ map, slots: { moves } }: SlotFields, { orders }: SlotPlan): boolean =>
  moves.every(({ slots }) => slots.length === 0) &&
  orders.every(({ to, slots }) => slots.every((slot) => map.slots[slot] === to))

const changeHandlers: {
  readonly [Name in ShardChange['do']]: (
    change: Extract<ShardChange, { do: Name }>,
    draft: SlotPlanDraft,
  ) => void
} = {
  add: ({ count = 1, weight = 1 }, draft) => {
    const first = draft.lastShard + 1
    draft.lastShard += requireInteger(count, 1, SHARDS_MAX, 'count')
    const shards = Array.from({ length: count }, (_, at) => first + at)
    draft.slots.add(shards, checkedWeight(weight))
  },
  remove: ({ shard }, draft) => {
    // Accept a repeated request, which may be a retry after an unknown outcome.
    if (draft.leaving.has(shard)) return
    requireShard(shard, draft)
    if (draft.slots.weights.size === 1) throw new PlanRefusedError('UNSAFE', 'cannot remove the last shard')
    draft.slots.remove(shard)
    draft.leaving.add(shard)
  },
  split: ({ shard }, draft) => {
    if (draft.slots.countOf(requireShard(shard, draft)) < 2)
      badRequest(`shard ${shard} has too few slots to be split`)
    draft.lastShard += 1
    draft.slots.split(shard, draft.lastShard)
  },
  merge: ({ shard, into }, draft) => {
    if (requireShard(shard, draft) === requireShard(into, draft))
      badRequest('a shard cannot be merged into itself')
    draft.slots.merge(shard, into)
    draft.leaving.add(shard)
  },
  weight: ({ shard, weight }, draft) =>
    draft.slots.setWeight(requireShard(shard, draft), checkedWeight(weight)),
  move: ({ from, to, slots }, draft) => {
    requireShard(to, draft)
    if (typeof slots !== 'number') {
      for (const slot of requireArray(slots, 'slots'))
        draft.slots.owners[requireInteger(slot, 0, limits.slots - 1, 'a slot')] = to
      return
    }
    // A shard that is being removed is refused as a source, because its slots move away automatically.
    const source = requireShard(from, draft)
    if (source === to) badRequest('the source and target shard must differ')
    draft.slots.move(
      source,
      to,
      requireInteger(
        slots,
        1,
        draft.slots.countOf(source),
        `the number of slots to move from shard ${source}`,
      ),
    )
  },
}

/** Starts from the slot owners that the existing plan will produce, so that a new change does not undo earlier requests. */
function draftOf(map: ShardMap, lastGroup: GroupId, plan: SlotPlan): SlotPlanDraft {
  const lastShard = Math.max(lastGroup, plan.lastShard)
  // Keep a shard marked for removal even if it has not been opened yet. Otherwise the next change would bring it back.
  const isToOpen = (shard: GroupId): boolean => shard > lastGroup && shard <= plan.lastShard
  const leaving = new Set(
    plan.leaving.filter((shard) => isToOpen(shard) || map.groups.some(({ group }) => group === shard)),
  )
  const weights = new Map<GroupId, number>()
  const add = (shard: GroupId): void => {
    if (!leaving.has(shard)) weights.set(shard, plan.weights[shard] ?? 1)
  }
  for (const { group } of map.groups) if (group !== META_GROUP) add(group)
  for (let shard = lastGroup + 1; shard <= lastShard; shard += 1) add(shard)
  const slots = new SlotDraft(plannedOwners(map, plan), weights)
  return { slots, leaving, lastShard }
}

/** Returns the number of shards once the plan has been fully executed. */
export const plannedShards = (fields: SlotFields, plan: SlotPlan): number =>
  draftOf(fields.map, lastGroupOf(fields), plan).slots.weights.size

/** Returns the planned owner of each slot. */
export function plannedOwners(map: ShardMap, { orders }: SlotPlan): Uint32Array {
  const owners = new Uint32Array(map.slots)
  for (const { to, slots } of orders) for (const slot of slots) owners[slot] = to
  return owners
}

function planOf(fields: SlotFields, plan: SlotPlan, { slots, leaving, lastShard }: SlotPlanDraft): SlotPlan {
  const {
    map,
    slots: { moves },
  } = fields
  const lastBefore = Math.max(lastGroupOf(fields), plan.lastShard)
  const weights = [...slots.weights].filter(([, weight]) => weight !== 1)
  const orders = new Map<GroupId, number[]>()
  // Record the planned owner of a slot in transit even if that is its current shard. The move may still complete, and the plan must then
  // bring the slot back.
  const moving = new Set(moves.flatMap((move) => move.slots))
  for (const [slot, to] of slots.owners.entries()) {
    if (to === map.slots[slot] && !moving.has(slot)) continue
    const others = orders.get(to)
    if (others === undefined) orders.set(to, [slot])
    else others.push(slot)
  }
  return {
    ...plan,
    weights: Object.fromEntries(weights),
    formerWeights: {
      ...(plan.orders.length === 0 ? plan.weights : plan.formerWeights),
      // A new shard has no former weight, so record its initial weight.
      ...Object.fromEntries(weights.filter(([shard]) => shard > lastBefore)),
    },
    lastShard,
    leaving: [...leaving],
    orders: [...orders].map(([to, ordered]) => ({ to, slots: ordered })),
  }
}

/** Returns the shard id if the shard exists or is planned, and is not being removed. Throws otherwise. */
function requireShard(shard: unknown, { slots, leaving }: SlotPlanDraft): GroupId {
  if (typeof shard === 'number' && slots.weights.has(shard)) return shard
  if (leaving.has(shard as GroupId)) return badRequest(`shard ${formatInput(shard)} is being removed`)
  throw new PlanRefusedError('UNKNOWN_SHARD', `there is no shard ${formatInput(shard)}`)
}

const checkedWeight = (weight: unknown): number =>
  typeof weight === 'number' && weight >= WEIGHT_MIN && weight <= WEIGHT_MAX
    ? weight
    : badRequest(`weight must be a number from ${WEIGHT_MIN} to ${WEIGHT_MAX}`)
