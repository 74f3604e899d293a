// The totals of one slot's entries, and their row format (kind 2). An empty slot has no row.
import { limits } from '@quorate/protocol'
import { BadStateError } from '../rows/bad-state-error.ts'
import { type HashValue, hashOf } from '../hash.ts'
import { rowReader } from '../rows/row-reader.ts'
import { rowWriter } from '../rows/row-writer.ts'

export interface SlotContent {
  readonly slot: number
  count: number
  /** The total size of the entries, each counted as key + value + ENTRY_OVERHEAD_BYTES. */
  bytes: number
  /** The part of `bytes` that is pinned. */
  pinnedBytes: number
  /** The sum of the entries' hashes, as two 32-bit halves. */
  low: number
  high: number
}

const CONTENT_FORMAT = 1
const CONTENT_ROW_BYTES = 25
/** This format appends `pinnedBytes`, and is used only if the slot has pinned entries. */
const PINNED_CONTENT_FORMAT = 2
const PINNED_CONTENT_ROW_BYTES = 33

export function noContent(slot: number): SlotContent {
  return { slot, count: 0, bytes: 0, pinnedBytes: 0, low: 0, high: 0 }
}

export function hashContent({ slot, count, bytes, pinnedBytes, low, high }: SlotContent): HashValue {
  const numbers = [slot, count, bytes, low, high]
  return hashOf(pinnedBytes === 0 ? numbers : [...numbers, pinnedBytes], [])
}

export function encodeContentRow({ count, bytes, pinnedBytes, low, high }: SlotContent): Uint8Array {
  const pinned = pinnedBytes > 0
  const row = rowWriter(pinned ? PINNED_CONTENT_ROW_BYTES : CONTENT_ROW_BYTES)
  row.u8(pinned ? PINNED_CONTENT_FORMAT : CONTENT_FORMAT)
  row.number(count)
  row.number(bytes)
  row.u32(low)
  row.u32(high)
  if (pinned) row.number(pinnedBytes)
  return row.finish()
}

/** Decodes a row. Throws `BadStateError` for anything that `encodeContentRow` would not have written. */
export function decodeContentRow(slot: number, key: Uint8Array, bytes: Uint8Array): SlotContent {
  if (!Number.isInteger(slot) || slot < 0 || slot >= limits.slots || key.length > 0)
    throw new BadStateError(`slot row ${slot}: slot out of range or key not empty (${key.length} bytes)`)
  const row = rowReader(bytes, `slot row ${slot}`)
  const format = row.u8()
  if (format !== CONTENT_FORMAT && format !== PINNED_CONTENT_FORMAT)
    throw new BadStateError(`slot row ${slot}: unknown format ${format}`)
  const content = { slot, count: row.number(1), bytes: row.number(1), low: row.u32(), high: row.u32() }
  const pinnedBytes = format === PINNED_CONTENT_FORMAT ? row.number(1) : 0
  row.end()
  if (pinnedBytes > content.bytes)
    throw new BadStateError(
      `slot row ${slot}: ${pinnedBytes} pinned bytes exceed the total of ${content.bytes}`,
    )
  return { ...content, pinnedBytes }
}
