// Builds the operator's view of slots: each shard's current and planned count, the moves in flight, and how the remaining moves compare
// with the minimum.
import {
  type GroupId,
  META_GROUP,
  type ShardMap,
  type ShardAllocation,
  type SlotMoveView,
  type SlotPlan,
  type SlotsView,
} from '@quorate/protocol'
import { plannedOwners } from './change-slot-plan.ts'
import type { SlotRecord } from './slot-record.ts'

export type SlotMoveReport = Required<Pick<SlotMoveView, 'bytes' | 'copiedBytes'>>

/** `reports` has the progress of the open moves, by id. */
export function slotsView(
  map: ShardMap,
  { moves }: SlotRecord,
  plan: SlotPlan,
  waits: string | null,
  reports: ReadonlyMap<number, SlotMoveReport> = new Map(),
): SlotsView {
  const owners = plannedOwners(map, plan)
  const now = countsOf(map.slots)
  const later = countsOf(owners)
  const shards = allocationsOf(map, plan, now, later)
  const ordered = plan.orders.reduce((sum, { slots }) => sum + slots.length, 0)
  let left = 0
  for (let slot = 0; slot < owners.length; slot++) if (owners[slot] !== map.slots[slot]) left += 1
  return {
    shards,
    underWay: moves.map(({ id, from, to, slots, back }) => ({
      move: id,
      from,
      to,
      left: slots.length,
      back,
      ...reports.get(id),
    })),
    left,
    done: ordered - left,
    least: shards.reduce((sum, { slots, slotsPlanned }) => sum + Math.max(0, slotsPlanned - slots), 0),
    spread: spreadOf(shards),
    maxPauseMs: plan.maxPauseMs,
    waits,
  }
}

function allocationsOf(
  { groups }: ShardMap,
  { weights, leaving, lastShard }: SlotPlan,
  now: ReadonlyMap<GroupId, number>,
  later: ReadonlyMap<GroupId, number>,
): ShardAllocation[] {
  const allocation = (shard: GroupId, state: ShardAllocation['state']): ShardAllocation => ({
    shard,
    state,
    weight: state === 'leaving' ? 0 : (weights[shard] ?? 1),
    slots: now.get(shard) ?? 0,
    slotsPlanned: later.get(shard) ?? 0,
  })
  const open = groups
    .filter(({ group }) => group !== META_GROUP)
    .map(({ group }) => allocation(group, leaving.includes(group) ? 'leaving' : 'open'))
  // Only ids above the map's last shard can be planned shards. Lower ids that are missing from the map were retired, or were never assigned
  // a slot.
  const last = groups.at(-1)?.group ?? META_GROUP
  const planned = [...later.keys()].filter((shard) => shard > last && shard <= lastShard)
  return [
    ...open,
    ...planned.toSorted((one, other) => one - other).map((shard) => allocation(shard, 'planned')),
  ]
}

function spreadOf(shards: readonly ShardAllocation[]): [number, number] {
  const slots = shards.reduce((sum, { slotsPlanned }) => sum + slotsPlanned, 0)
  const all = shards.reduce((sum, { weight }) => sum + weight, 0)
  const ratios = shards
    .filter(({ weight }) => weight > 0)
    .map(({ weight, slotsPlanned }) => slotsPlanned / ((slots * weight) / all))
  return [Math.min(...ratios), Math.max(...ratios)]
}

/** Counts in an array, because a map takes several times as long for the thousands of slots. */
function countsOf(owners: Uint32Array): Map<GroupId, number> {
  const counts: number[] = []
  for (let slot = 0; slot < owners.length; slot++) {
    const owner = owners[slot] ?? META_GROUP
    counts[owner] = (counts[owner] ?? 0) + 1
  }
  return new Map(counts.flatMap((count, shard) => [[shard, count]]))
}
