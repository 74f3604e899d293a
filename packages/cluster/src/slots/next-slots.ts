// Decides which commands about shards and slots come next, from the map, the open moves and the plan alone: any leader goes on where another
// one stopped.
import { type ClusterPlan, type GroupId, META_GROUP, type ShardMap, type SlotMove } from '@quorate/protocol'
import { areOrdersDone, plannedOwners } from './change-slot-plan.ts'
import { lastGroupOf } from './change-slots.ts'
import type { SlotFields } from './slot-fields.ts'
import type { SlotCommand } from './slot-command.ts'

type MoveSlots = Extract<SlotCommand, { type: 'moveSlots' }>

/** Most slots of one move: a pause of the plan ends what is under way, and so much of it may still follow. */
const SLOTS_PER_MOVE_MAX = 1_024

/**
 * Returns the moves that may begin now: at most `plan.movesAtOnce` are open in all, one from each shard and one to each, and none from a shard
 * to which one goes. `isBackingOff`: slots between these two came back lately, and are left alone for a while.
 */
export function slotMovesToStart(
  map: ShardMap,
  open: readonly SlotMove[],
  { paused, movesAtOnce, slots: plan }: ClusterPlan,
  isBackingOff: (from: GroupId, to: GroupId) => boolean,
): MoveSlots[] {
  if (paused) return []
  const sources = new Set(open.flatMap(({ from, to }) => [from, to]))
  const targets = new Set(open.map(({ to }) => to))
  const existing = new Set(map.groups.map(({ group }) => group))
  const started: MoveSlots[] = []
  for (const { to, slots } of plan.orders) {
    // A shard that is still to be opened, or is gone.
    if (!existing.has(to) || targets.has(to)) continue
    if (open.length + started.length >= movesAtOnce) break
    const left = slots.filter((slot) => map.slots[slot] !== to)
    const isFree = (shard: GroupId): boolean =>
      shard !== META_GROUP && !sources.has(shard) && !isBackingOff(shard, to)
    const source = left.map((slot) => map.slots[slot] as GroupId).find(isFree)
    if (source === undefined) continue
    const own = left.filter((slot) => map.slots[slot] === source).slice(0, SLOTS_PER_MOVE_MAX)
    sources.add(source).add(to)
    targets.add(to)
    started.push({ type: 'moveSlots', from: source, to, slots: own, maxPauseMs: plan.maxPauseMs })
  }
  return started
}

/** Returns the first open move to a shard from which more slots could leave now, if they did not wait for its end; null if there is none. */
export function blockingSlotMove(
  map: ShardMap,
  open: readonly SlotMove[],
  { movesAtOnce, slots: { orders } }: ClusterPlan,
): SlotMove | null {
  if (open.length >= movesAtOnce) return null
  const sources = new Set<number>()
  for (const { to, slots } of orders)
    for (const slot of slots) if (map.slots[slot] !== to) sources.add(map.slots[slot] ?? 0)
  return open.find(({ to }) => sources.has(to)) ?? null
}

/**
 * Returns the first open move that must not go on, as one of its slots is not to be at its target any more: a cancel, or a later change, says so
 * by the plan alone.
 */
export function slotMoveToUndo(
  map: ShardMap,
  open: readonly SlotMove[],
  { slots: plan }: ClusterPlan,
): number | null {
  const going = open.filter(({ back, slots }) => !back && slots.length > 0)
  if (going.length === 0) return null
  const owners = plannedOwners(map, plan)
  return going.find(({ to, slots }) => slots.some((slot) => owners[slot] !== to))?.id ?? null
}

/** Returns the shards that are to be removed and have neither slots nor an open move. */
export function emptiedShards(
  map: ShardMap,
  open: readonly SlotMove[],
  { slots: { leaving } }: ClusterPlan,
): GroupId[] {
  if (leaving.length === 0) return []
  const busy = new Set([...map.slots, ...open.flatMap(({ from, to }) => [from, to])])
  return leaving.filter((shard) => !busy.has(shard) && map.groups.some(({ group }) => group === shard))
}

/** Returns the plan without what was carried out; the same one if there is nothing to forget. */
export function withoutDoneSlots(fields: SlotFields, plan: ClusterPlan): ClusterPlan {
  const { map } = fields
  const { orders, leaving } = plan.slots
  const exists = (shard: GroupId): boolean =>
    shard > lastGroupOf(fields) || map.groups.some(({ group }) => group === shard)
  // Orders stay until all are done: they show how far the change has come.
  const isDone = areOrdersDone(fields, plan.slots)
  const staying = leaving.filter(exists)
  if (!(isDone && orders.length > 0) && staying.length === leaving.length) return plan
  return { ...plan, slots: { ...plan.slots, orders: isDone ? [] : orders, leaving: staying } }
}
