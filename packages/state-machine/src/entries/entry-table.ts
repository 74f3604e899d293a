/**
 * Entries by key, without an object for any of them (docs/internals/sessions.md, "Memory"): records in an arena, and an index that
 * finds them. A new value overwrites the old one if it fits. So a frozen table, which a checkpoint still reads, takes no more puts; and
 * everything read out of a record is a copy.
 */
import { ownedCopy } from '@quorate/protocol'
import { type Entry, type MaybeEntry, PIN_HASHED } from './entry.ts'
import { copyAndHashInto, finishHash, hashNumberInto, hashRangeInto, type Lanes, laneSeeds } from '../hash.ts'
import { RecordArena } from './record-arena.ts'
import { RecordIndex } from './record-index.ts'

const lanes: Lanes = { low: 0, high: 0 }

export class EntryTable {
  /** The records, with every question about a single one. */
  readonly records: RecordArena = new RecordArena()
  readonly #index: RecordIndex = new RecordIndex()
  #count = 0
  #bytes = 0
  #appendedBytes = 0
  /** The newest record that `dropOldest` has taken; 0 if none. */
  #dropped = 0

  /** The number of keys, with those that are known to be absent. */
  get count(): number {
    return this.#count
  }

  /** Memory of the records, with older records of the same keys: key + room for a value + a constant for each. */
  get bytes(): number {
    return this.#bytes
  }

  /** Bytes of all records that were ever appended. */
  get appendedBytes(): number {
    return this.#appendedBytes
  }

  /** Returns the record of the key bytes[at..at + length); 0 if the table does not know the key. Valid until the next put. */
  find(bytes: Uint8Array, at: number, length: number, hash: number): number {
    return this.#index.find(hash, this.records, bytes, at, length)
  }

  /**
   * Puts an entry and returns its record. `before` is the result of `find`. The tagged value is source[valueAt..valueAt + valueLength).
   */
  put(
    before: number,
    bytes: Uint8Array,
    at: number,
    length: number,
    hash: number,
    source: ByteSource,
    valueAt: number,
    valueLength: number,
    version: number,
    deadline: number,
    pinned = false,
  ): number {
    const { records } = this
    const ref = this.#allocateRecord(before, bytes, at, length, hash, valueLength)
    lanes.low = laneSeeds.low
    lanes.high = laneSeeds.high
    hashRangeInto(lanes, bytes, at, length)
    copyAndHashInto(lanes, source.view, valueAt, valueLength, records.chunk(ref).view, records.valueAt(ref))
    hashNumberInto(lanes, version)
    hashNumberInto(lanes, deadline)
    if (pinned) hashNumberInto(lanes, PIN_HASHED)
    records.fill(ref, valueLength, version, deadline, finishHash(lanes.low), finishHash(lanes.high), pinned)
    return ref
  }

  /** Returns whether the record, found before other puts, is still that of the key. */
  isCurrent(ref: number, bytes: Uint8Array, at: number, length: number): boolean {
    return ref !== 0 && this.records.stillHasKey(ref, bytes, at, length) && !this.records.isSuperseded(ref)
  }

  putAbsent(before: number, bytes: Uint8Array, at: number, length: number, hash: number): number {
    const ref = this.#allocateRecord(before, bytes, at, length, hash, 0)
    this.records.fillAbsent(ref)
    return ref
  }

  /** Puts an entry that is an object; returns its record. */
  putEntry(key: Uint8Array, hash: number, known: MaybeEntry): number {
    const before = this.find(key, 0, key.length, hash)
    if (known === null) return this.putAbsent(before, key, 0, key.length, hash)
    const { value, version, deadline, pinned } = known
    const source = byteSource(value)
    return this.put(before, key, 0, key.length, hash, source, 0, value.length, version, deadline, pinned)
  }

  /** Copies a record of another table. */
  putRecord(other: EntryTable, ref: number): void {
    const { records } = other
    const from = records.chunk(ref)
    const [keyAt, keyLength, hash] = [records.keyAt(ref), records.keyLength(ref), records.keyHash(ref)]
    const before = this.find(from.bytes, keyAt, keyLength, hash)
    if (records.isAbsent(ref)) {
      this.putAbsent(before, from.bytes, keyAt, keyLength, hash)
      return
    }
    const valueLength = records.valueLength(ref)
    // A removed entry that comes again goes behind all others: in its old place the eviction hand would take it for old.
    const forceAppend = before !== 0 && this.records.isAbsent(before)
    const to = this.#allocateRecord(before, from.bytes, keyAt, keyLength, hash, valueLength, forceAppend)
    const valueAt = records.valueAt(ref)
    const value = from.bytes.subarray(valueAt, valueAt + valueLength)
    this.records.chunk(to).bytes.set(value, this.records.valueAt(to))
    const [version, deadline] = [records.version(ref), records.deadline(ref)]
    const [low, high] = [records.low(ref), records.high(ref)]
    this.records.fill(to, valueLength, version, deadline, low, high, records.isPinned(ref))
    this.records.setVisited(to, records.isVisited(ref))
  }

  /** Returns a copy of the entry. */
  known(ref: number): MaybeEntry {
    const { records } = this
    if (records.isAbsent(ref)) return null
    const entry: Entry = {
      value: this.value(ref),
      version: records.version(ref),
      deadline: records.deadline(ref),
      pinned: records.isPinned(ref),
      low: records.low(ref) >>> 0,
      high: records.high(ref) >>> 0,
    }
    return entry
  }

  /** Returns a copy of the tagged value. */
  value(ref: number): Uint8Array {
    const at = this.records.valueAt(ref)
    return ownedCopy(this.records.chunk(ref).bytes.subarray(at, at + this.records.valueLength(ref)))
  }

  /** Returns a copy of the key. */
  key(ref: number): Uint8Array {
    const at = this.records.keyAt(ref)
    return this.records.chunk(ref).bytes.slice(at, at + this.records.keyLength(ref))
  }

  /** Returns the record of the next key after `ref`, in the order of arrival (0: the first one); 0 if there is none. */
  next(ref: number): number {
    let next = this.records.next(ref)
    while (next !== 0 && this.records.isSuperseded(next)) next = this.records.next(next)
    return next
  }

  /** The record that `dropOldest` takes next, superseded or not; 0 if there is none. */
  get oldest(): number {
    return this.records.next(this.#dropped)
  }

  /** Drops the oldest record: it is not found again, and its memory is freed with its chunk. Returns false if there is none. */
  dropOldest(): boolean {
    const { records, oldest } = this
    if (oldest === 0) return false
    this.#bytes -= records.countedBytes(oldest)
    if (!records.isSuperseded(oldest)) this.#count -= 1
    records.drop(oldest)
    this.#dropped = oldest
    return true
  }

  #allocateRecord(
    before: number,
    bytes: Uint8Array,
    at: number,
    length: number,
    hash: number,
    valueLength: number,
    forceAppend = false,
  ): number {
    if (before === 0) {
      const ref = this.#append(bytes, at, length, hash, valueLength)
      this.#index.insert(hash, ref)
      this.#count += 1
      return ref
    }
    const { records } = this
    const capacity = records.capacity(before)
    const isOwn = records.hasOwnChunk(before)
    // A large record is not kept for a small value.
    if (!forceAppend && valueLength <= capacity && !(isOwn && valueLength * 2 < capacity)) return before
    // The room grows by half, so that values of growing length leave behind no more than a few times their own size.
    const newCapacity =
      isOwn || forceAppend ? valueLength : Math.max(valueLength, capacity + (capacity >>> 1))
    const counted = records.countedBytes(before)
    const ref = this.#append(bytes, at, length, hash, newCapacity)
    this.#index.replace(hash, before, ref)
    if (records.supersede(before)) this.#bytes -= counted
    return ref
  }

  #append(bytes: Uint8Array, at: number, length: number, hash: number, capacity: number): number {
    const ref = this.records.append(hash, bytes, at, length, capacity)
    const counted = this.records.countedBytes(ref)
    this.#bytes += counted
    this.#appendedBytes += counted
    return ref
  }
}

/** Bytes that are read in place, at any offset: a payload, or a single value. */
export interface ByteSource {
  readonly bytes: Uint8Array
  /** The same bytes. */
  readonly view: DataView
}

export function byteSource(bytes: Uint8Array): ByteSource {
  return { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength) }
}
