// The flushes of pinned databases whose entries are not all freed yet, and their row format (docs/internals/flush.md).
//
// Like an expired entry, a flushed entry stays in the totals, the hash and the deadline index until it is removed, and is absent for everybody.
import { decodeValue, isFlushedWith, pinnedDatabases, type Value } from '@quorate/protocol'
import { assert } from '../assert.ts'
import { addHash, emptySum, type HashValue, hashOf } from '../hash.ts'
import type { RowChange } from '../replicated-state.ts'
import { BadStateError } from '../rows/bad-state-error.ts'
import { FLUSH_KEY, rowKind } from '../rows/row-kind.ts'
import { rowReader } from '../rows/row-reader.ts'
import { rowWriter } from '../rows/row-writer.ts'

export interface Flush {
  readonly slot: number
  /** The prefix of the database's keys. */
  readonly prefix: Uint8Array
  /** The flush has a version of its own, which no entry has. */
  readonly version: number
  /** Invariant: the size of the slot's pinned entries with a lower version. These include the few that are not flushed, such as locks. */
  readonly bytes: number
}

const FLUSH_FORMAT = 1
const FLUSH_ROW_BYTES = 17

const prefixIn = (slot: number): Uint8Array | undefined =>
  pinnedDatabases.find((one) => one.slot === slot)?.prefix

/** Invariant: only a slot with entries has a flush, so none outlives the purge of its slot. */
export class Flushes {
  readonly #bySlot = new Map<number, Flush>()
  readonly #dirty = new Set<number>()

  get isEmpty(): boolean {
    return this.#bySlot.size === 0
  }

  get all(): readonly Flush[] {
    return [...this.#bySlot.values()]
  }

  of(slot: number): Flush | undefined {
    return this.isEmpty ? undefined : this.#bySlot.get(slot)
  }

  /** Returns true if the entry is flushed. Its value may be tagged or decoded. */
  hides(key: Uint8Array, entry: { readonly version: number; readonly value: Uint8Array | Value }): boolean {
    if (this.isEmpty) return false
    const { value } = entry
    for (const { prefix, version } of this.#bySlot.values())
      if (entry.version < version && isFlushedWith(prefix, key, 'type' in value ? value : decodeValue(value)))
        return true
    return false
  }

  /** Replaces an earlier flush of the slot, whose entries the new one hides too. */
  begin(slot: number, version: number, bytes: number): void {
    const prefix = prefixIn(slot)
    assert(prefix !== undefined, `slot ${slot} has no database to flush`)
    this.#bySlot.set(slot, { slot, prefix, version, bytes })
    this.#dirty.add(slot)
  }

  /** Records that an entry of the slot was replaced or removed. */
  subtract(slot: number, version: number, pinnedBytes: number): void {
    const flush = this.of(slot)
    if (flush === undefined || version > flush.version) return
    assert(pinnedBytes <= flush.bytes, 'a flush has lost more bytes than it had')
    this.#bySlot.set(slot, { ...flush, bytes: flush.bytes - pinnedBytes })
    this.#dirty.add(slot)
  }

  /** The slot must have no flushed entry left, or that entry would return. */
  end(slot: number): void {
    if (this.#bySlot.delete(slot)) this.#dirty.add(slot)
  }

  /** Returns 0 without a flush, as in the releases that have none. */
  hash(): HashValue {
    const sum = emptySum()
    for (const { slot, version, bytes } of this.#bySlot.values())
      addHash(sum, hashOf([slot, version, bytes], [FLUSH_KEY]))
    return sum
  }

  /** Returns the rows that have changed since the last call. */
  takeChanges(): RowChange[] {
    const slots = [...this.#dirty]
    this.#dirty.clear()
    return slots.map((slot) => {
      const flush = this.of(slot)
      return {
        kind: rowKind.slot,
        slot,
        key: FLUSH_KEY,
        value: flush === undefined ? null : encodeRow(flush),
      }
    })
  }

  /** Throws `BadStateError` on an invalid row. */
  restore(slot: number, value: Uint8Array): void {
    const prefix = prefixIn(slot)
    if (prefix === undefined) throw new BadStateError(`flush row ${slot}: the slot has no database`)
    const row = rowReader(value, `flush row ${slot}`)
    const format = row.u8()
    if (format !== FLUSH_FORMAT) throw new BadStateError(`flush row ${slot}: unknown format ${format}`)
    this.#bySlot.set(slot, { slot, prefix, version: row.number(1), bytes: row.number() })
    row.end()
  }
}

function encodeRow({ version, bytes }: Flush): Uint8Array {
  const row = rowWriter(FLUSH_ROW_BYTES)
  row.u8(FLUSH_FORMAT)
  row.number(version)
  row.number(bytes)
  return row.finish()
}
