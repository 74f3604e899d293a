// Lists the sizes of the entries in memory by the hashes of their keys. A range of hashes is a uniform sample, whatever the keys' names and
// slots are, and listing it reads no other record and counts as no use.
import { decodeCollectionHeader, decodeValue, isCollectionKey, type Value } from '@quorate/protocol'
import type { Flushes } from '../slots/flushes.ts'
import { ENTRY_OVERHEAD_BYTES } from './entry.ts'
import { isVisible } from './is-visible.ts'
import type { InMemoryEntries } from './in-memory-entries.ts'

const INTEGER_BYTES = 8

export interface EntrySize {
  /** A view, which is valid until the state changes. */
  readonly key: Uint8Array
  /** Key, value and overhead, with the pages of a collection. */
  readonly bytes: number
}

/** Returns the size of an entry. A sample skips the pages of a collection, so its head stands for them. */
export function sizeWithPages(key: Uint8Array, value: Value): number {
  const valueBytes =
    value.type === 'bytes'
      ? value.bytes.length + (decodeCollectionHeader(value.bytes)?.pageBytes ?? 0)
      : INTEGER_BYTES
  return key.length + valueBytes + ENTRY_OVERHEAD_BYTES
}

/** Yields each entry whose key has an unsigned hash of at least `from` and below `to`, unless it is flushed, or has expired by `clock`. */
export function* entrySizes(
  entries: InMemoryEntries,
  flushes: Pick<Flushes, 'hides'>,
  from: number,
  to: number,
  clock: number,
): Generator<EntrySize> {
  const { tables } = entries
  for (const [age, table] of tables.entries()) {
    const { records } = table
    const newer = tables.slice(age + 1)
    for (const ref of table.withHashes(from, to)) {
      if (records.isAbsent(ref)) continue
      const { bytes } = records.chunk(ref)
      const at = records.keyAt(ref)
      const length = records.keyLength(ref)
      if (isCollectionKey(bytes, at, length)) continue
      if (newer.some((one) => one.find(bytes, at, length, records.keyHash(ref)) !== 0)) continue
      const entry = table.view(ref)
      const key = bytes.subarray(at, at + length)
      if (!isVisible(key, entry, clock, flushes)) continue
      yield { key, bytes: sizeWithPages(key, decodeValue(entry.value)) }
    }
  }
}
