// The rows that a checkpoint writes for a frozen table of entries.
import { slotAt } from '@quorate/protocol'
import type { EntryTable } from './entry-table.ts'
import type { RowChange } from '../replicated-state.ts'
import { ENTRY_FORMAT, rowKind } from '../rows/row-kind.ts'

/** The combined size of the format, version and deadline fields. */
const ENTRY_HEAD_BYTES = 17

/** Each head is written here and then copied, because a `DataView` of a new small array would move that array off V8's heap. */
const head = new Uint8Array(ENTRY_HEAD_BYTES)
const headFields = new DataView(head.buffer)

/** A run is sorted in one turn, which must take only a few ms. Finding a slot reads the whole key, so long keys end a run earlier. */
export const SORTED_ROWS_MAX = 16_384
export const SORTED_KEY_BYTES_MAX: number = 512 * 1024

/**
 * The rows come in runs that are sorted by slot. LevelDB inserts them into a skip list, and in random order most of its steps would miss
 * the CPU's cache. Keys and tails are views of the table, whose memory may be reused after the checkpoint.
 */
export function* frozenEntryRows(frozen: EntryTable): Generator<RowChange> {
  const refs = new Int32Array(Math.min(frozen.count, SORTED_ROWS_MAX))
  for (let last = 0; frozen.next(last) !== 0;) {
    const order = sortRun(frozen, last, refs)
    last = refs[order.length - 1] ?? 0
    for (const item of order)
      yield entryRow(frozen, refs[item % SORTED_ROWS_MAX] ?? 0, Math.floor(item / SORTED_ROWS_MAX))
  }
}

/** Fills `refs` with the records that follow `last`. Returns `slot * SORTED_ROWS_MAX + index` for each of them, in ascending order. */
function sortRun(frozen: EntryTable, last: number, refs: Int32Array): Int32Array {
  const { records } = frozen
  const order = new Int32Array(refs.length)
  let count = 0
  let keyBytes = 0
  for (let ref = frozen.next(last); ref !== 0 && count < refs.length; ref = frozen.next(ref)) {
    const slot = slotAt(records.chunk(ref).bytes, records.keyAt(ref), records.keyLength(ref))
    refs[count] = ref
    order[count] = slot * SORTED_ROWS_MAX + count
    count += 1
    keyBytes += records.keyLength(ref)
    if (keyBytes >= SORTED_KEY_BYTES_MAX) break
  }
  return order.subarray(0, count).toSorted()
}

function entryRow({ records }: EntryTable, ref: number, slot: number): RowChange {
  const { bytes } = records.chunk(ref)
  const keyAt = records.keyAt(ref)
  const key = bytes.subarray(keyAt, keyAt + records.keyLength(ref))
  if (records.isAbsent(ref)) return { kind: rowKind.entry, slot, key, value: null }
  headFields.setUint8(0, ENTRY_FORMAT + records.entryFlags(ref))
  headFields.setFloat64(1, records.version(ref), true)
  headFields.setFloat64(9, records.deadline(ref), true)
  const valueAt = records.valueAt(ref)
  const tail = bytes.subarray(valueAt, valueAt + records.valueLength(ref))
  return { kind: rowKind.entry, slot, key, value: head.slice(), tail }
}
