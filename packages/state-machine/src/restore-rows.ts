// Loads the slots and sessions of a checkpoint. Entries and deadlines stay in the store.
import { BadStateError } from './rows/bad-state-error.ts'
import { isFlushRow, rowKind } from './rows/row-kind.ts'
import type { SessionTable } from './sessions/session-table.ts'
import type { CheckpointRow } from './shard-state.ts'
import type { SlotTable } from './slots/slot-table.ts'

export function restoreRows(rows: Iterable<CheckpointRow>, slots: SlotTable, sessions: SessionTable): void {
  const sessionRows: CheckpointRow[] = []
  for (const row of rows) {
    const { slot, key, value } = row
    if (row.kind === rowKind.ownership) slots.restoreOwnership(slot, key, value)
    else if (isFlushRow(row)) slots.flushes.restore(slot, value)
    else if (row.kind === rowKind.slot) slots.restoreContent(slot, key, value)
    else if (row.kind === rowKind.session) sessionRows.push(row)
    else throw new BadStateError(`unexpected row kind ${row.kind}`)
  }
  slots.restored()
  sessions.restore(sessionRows)
}
