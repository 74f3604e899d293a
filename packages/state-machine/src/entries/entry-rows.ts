// The rows that a checkpoint writes for a frozen table of entries.
import { slotOf } from '@quorate/protocol'
import { ENTRY_FORMAT, PINNED_ENTRY_FORMAT } from './entry.ts'
import type { EntryTable } from './entry-table.ts'
import type { RowChange } from '../replicated-state.ts'
import { rowKind } from '../rows/row-kind.ts'

/** The combined size of the format, version and deadline fields. */
const ENTRY_HEAD_BYTES = 17

/** Each head is written here and then copied, because a `DataView` of a new small array would move that array off V8's heap. */
const head = new Uint8Array(ENTRY_HEAD_BYTES)
const headFields = new DataView(head.buffer)

/** Keys and tails are views of the table, whose memory may be reused after the checkpoint. */
export function* frozenEntryRows(frozen: EntryTable): Generator<RowChange> {
  for (let ref = frozen.next(0); ref !== 0; ref = frozen.next(ref)) yield entryRow(frozen, ref)
}

function entryRow({ records }: EntryTable, ref: number): RowChange {
  const { bytes } = records.chunk(ref)
  const keyAt = records.keyAt(ref)
  const key = bytes.subarray(keyAt, keyAt + records.keyLength(ref))
  const slot = slotOf(key)
  if (records.isAbsent(ref)) return { kind: rowKind.entry, slot, key, value: null }
  headFields.setUint8(0, records.isPinned(ref) ? PINNED_ENTRY_FORMAT : ENTRY_FORMAT)
  headFields.setFloat64(1, records.version(ref), true)
  headFields.setFloat64(9, records.deadline(ref), true)
  const valueAt = records.valueAt(ref)
  const tail = bytes.subarray(valueAt, valueAt + records.valueLength(ref))
  return { kind: rowKind.entry, slot, key, value: head.slice(), tail }
}
