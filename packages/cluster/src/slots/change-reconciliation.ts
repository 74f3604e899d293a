// Applies what is said in a census. Each report is legal in one state only, and may come late and again.
import { type GroupId, limits, META_GROUP, type ShardMap } from '@quorate/protocol'
import type { Refusal } from '../refusal.ts'
import type { Reconciliation, ReconciliationReport, ReconcilingShard } from './reconciliation.ts'
import type { SlotFields, SlotResult } from './slot-fields.ts'

export function applyReconciliationReport(
  fields: SlotFields,
  report: ReconciliationReport,
  number: number,
): SlotResult {
  const { map, slots: record } = fields
  const { reconciliation } = record
  if (report.type === 'shardRecovered') {
    const { group, recoveryId } = report
    if (!shardsOf(map).includes(group)) return { refused: 'UNKNOWN_GROUP' }
    return onShardRecovered(fields, { group, recoveryId }, number)
  }
  if (reconciliation?.number !== report.move) return { refused: 'UNKNOWN_MOVE' }
  return report.type === 'slotsFound'
    ? onSlotsFound(fields, reconciliation, report)
    : onShardReconciled(fields, reconciliation, report)
}

/**
 * Opens a census, if there is none, and ends all moves: what is still open in them may be at either shard, and both are asked. No slot moves
 * before the census has ended, so that the map is right about all others.
 */
function onShardRecovered({ map, slots }: SlotFields, shard: ReconcilingShard, number: number): SlotResult {
  const { reconciliation, moves } = slots
  const opened = reconciliation ?? {
    number,
    shards: [...new Set(moves.flatMap(({ from, to }) => [from, to]))].map((group) => ({
      group,
      recoveryId: 0,
    })),
    slots: moves.flatMap((move) => move.slots).toSorted((left, right) => left - right),
  }
  const before = opened.shards.find(({ group }) => group === shard.group)
  if (reconciliation !== null && before?.recoveryId === shard.recoveryId) return { refused: 'NOTHING_TO_DO' }
  const shards = [...opened.shards.filter((one) => one !== before), shard]
  return { map, slots: { ...slots, moves: [], reconciliation: { ...opened, shards } } }
}

function onSlotsFound(
  { map, slots: record }: SlotFields,
  reconciliation: Reconciliation,
  { group, slots }: Extract<ReconciliationReport, { type: 'slotsFound' }>,
): SlotResult {
  if (!shardsOf(map).includes(group)) return { refused: 'UNKNOWN_GROUP' }
  const open = new Set(reconciliation.slots)
  const found = slots.filter((slot) => open.delete(slot))
  if (found.length === 0) return { refused: 'NOTHING_TO_DO' }
  const owners = new Uint32Array(map.slots)
  for (const slot of found) owners[slot] = group
  const isChanged = found.some((slot) => map.slots[slot] !== group)
  return {
    map: isChanged ? { ...map, slots: owners } : map,
    slots: { ...record, reconciliation: { ...reconciliation, slots: [...open] } },
  }
}

function onShardReconciled(
  { map, slots: record }: SlotFields,
  reconciliation: Reconciliation,
  { group, recoveryId }: ReconcilingShard,
): SlotResult {
  if (reconciliation.slots.length > 0) return { refused: 'CENSUS_OPEN' }
  const shards = reconciliation.shards.filter((one) => one.group !== group || one.recoveryId !== recoveryId)
  if (shards.length === reconciliation.shards.length) return { refused: 'NOTHING_TO_DO' }
  return {
    map,
    slots: { ...record, reconciliation: shards.length === 0 ? null : { ...reconciliation, shards } },
  }
}

/** Returns the census of a recovered meta group, which may have lost any move: every shard is asked for every slot. */
export function fullReconciliation(map: ShardMap, number: number): Reconciliation | null {
  const shards = shardsOf(map).map((group) => ({ group, recoveryId: 0 }))
  if (shards.length === 0) return null
  return { number, shards, slots: Array.from({ length: limits.slots }, (_, slot) => slot) }
}

/** Why a command about shards has to wait; null if it need not. */
export const refusedByReconciliation = ({ slots }: SlotFields, type: string): Refusal | null =>
  slots.reconciliation !== null && (type === 'moveSlots' || type === 'retireShard') ? 'CENSUS_OPEN' : null

const shardsOf = ({ groups }: ShardMap): GroupId[] =>
  groups.map(({ group }) => group).filter((group) => group !== META_GROUP)
