// Decides the next shard and slot commands from only the map, the open moves and the plan, so that a new leader can continue where the last
// one stopped.
import { type ClusterPlan, type GroupId, META_GROUP, type ShardMap, type SlotMove } from '@quorate/protocol'
import { areOrdersDone, plannedOwners } from './change-slot-plan.ts'
import { lastGroupOf } from './change-slots.ts'
import type { SlotFields } from './slot-fields.ts'
import type { SlotCommand } from './slot-command.ts'

type MoveSlots = Extract<SlotCommand, { type: 'moveSlots' }>

/** The maximum number of slots per move. Open moves still finish after the plan is paused, so this bounds the work that follows a pause. */
const SLOTS_PER_MOVE_MAX = 1_024

/**
 * Returns the slot moves that may start now, within these limits:
 * - At most `plan.movesAtOnce` moves are open in total.
 * - Each shard has at most one incoming and one outgoing move.
 * - A shard starts no outgoing move during an incoming move.
 *
 * `isBackingOff` returns true if a move between two shards was rolled back recently, and should not be retried yet.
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
    // Skip a target that is not open yet, has been retired, or is already receiving slots.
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

/** Returns the first open move that keeps its target shard from starting a planned outgoing move; null if there is none. */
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
 * Returns the id of the first open move that has to be rolled back, because the plan no longer assigns one of its slots to its target. A
 * cancel or a later change signals this only through the plan.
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

/** Returns the plan without completed slot assignments (`orders`) and retired shards, or `plan` itself if there are none. */
export function withoutDoneSlots(fields: SlotFields, plan: ClusterPlan): ClusterPlan {
  const { map } = fields
  const { orders, leaving } = plan.slots
  const exists = (shard: GroupId): boolean =>
    shard > lastGroupOf(fields) || map.groups.some(({ group }) => group === shard)
  // Keep the planned slot assignments (`orders`) until all are done, because they are used to report progress.
  const isDone = areOrdersDone(fields, plan.slots)
  const staying = leaving.filter(exists)
  if (!(isDone && orders.length > 0) && staying.length === leaving.length) return plan
  return { ...plan, slots: { ...plan.slots, orders: isDone ? [] : orders, leaving: staying } }
}
