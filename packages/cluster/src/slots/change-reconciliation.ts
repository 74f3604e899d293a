// Applies the reports of a slot reconciliation. Each report is legal in only one state, and may arrive late or more than once.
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
 * Opens a reconciliation if none is open, and ends all slot moves. Their undecided slots may be at either shard, so both shards are
 * queried. No slot moves until the reconciliation ends, so the map stays correct for all other slots.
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

/** Returns the reconciliation for a recovered meta group. The group may have lost any move, so every shard is queried about every slot. */
export function fullReconciliation(map: ShardMap, number: number): Reconciliation | null {
  const shards = shardsOf(map).map((group) => ({ group, recoveryId: 0 }))
  if (shards.length === 0) return null
  return { number, shards, slots: Array.from({ length: limits.slots }, (_, slot) => slot) }
}

/** Returns the refusal for a command that has to wait for an open reconciliation, or null. */
export const refusedByReconciliation = ({ slots }: SlotFields, type: string): Refusal | null =>
  slots.reconciliation !== null && (type === 'moveSlots' || type === 'retireShard') ? 'CENSUS_OPEN' : null

const shardsOf = ({ groups }: ShardMap): GroupId[] =>
  groups.map(({ group }) => group).filter((group) => group !== META_GROUP)
