/**
 * A hash table of entries that allocates no object per entry (docs/internals/sessions.md, "Memory"). It consists of an arena of records and
 * an index into the arena. A new value overwrites the old value in place if it fits. Therefore a frozen table must not be modified while a
 * checkpoint reads it, and all reads return copies.
 */
import { ownedCopy } from '@quorate/protocol'
import { type Entry, type MaybeEntry, PIN_HASHED } from './entry.ts'
import { copyAndHashInto, finishHash, hashNumberInto, hashRangeInto, type Lanes, laneSeeds } from '../hash.ts'
import { RecordArena } from './record-arena.ts'
import { RecordIndex } from './record-index.ts'

const lanes: Lanes = { low: 0, high: 0 }

export class EntryTable {
  /** Stores the records, and provides the accessors for their fields. */
  readonly records: RecordArena = new RecordArena()
  readonly #index: RecordIndex = new RecordIndex()
  #count = 0
  #bytes = 0
  #appendedBytes = 0
  /** The record that `dropOldest` dropped most recently, or 0 if it has dropped nothing. */
  #dropped = 0

  /** The number of keys, including keys recorded as absent. */
  get count(): number {
    return this.#count
  }

  /**
   * The memory used by all records, including superseded records. Each record is charged its key length, its value capacity and a fixed
   * overhead.
   */
  get bytes(): number {
    return this.#bytes
  }

  /** The total size of all records ever appended. */
  get appendedBytes(): number {
    return this.#appendedBytes
  }

  /**
   * Returns a reference to the record for the key bytes[at..at + length), or 0 if the key is not in the table. The reference is valid until
   * the next put.
   */
  find(bytes: Uint8Array, at: number, length: number, hash: number): number {
    return this.#index.find(hash, this.records, bytes, at, length)
  }

  /** Loads what `find` will read for the first `count` hashes into the CPU's cache. See `LookedUpKeys.lookUp`. */
  preload(hashes: Int32Array, count: number, scratch: Int32Array): void {
    this.#index.findCandidates(hashes, count, scratch)
    this.records.preload(scratch, count)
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

  /** Returns whether `ref`, which was looked up before later puts, is still the key's current record. */
  isCurrent(ref: number, bytes: Uint8Array, at: number, length: number): boolean {
    return ref !== 0 && this.records.stillHasKey(ref, bytes, at, length) && !this.records.isSuperseded(ref)
  }

  putAbsent(before: number, bytes: Uint8Array, at: number, length: number, hash: number): number {
    const ref = this.#allocateRecord(before, bytes, at, length, hash, 0)
    this.records.fillAbsent(ref)
    return ref
  }

  /** Stores an `Entry` object, or marks the key as absent, and returns the record. */
  putEntry(key: Uint8Array, hash: number, known: MaybeEntry): number {
    const before = this.find(key, 0, key.length, hash)
    if (known === null) return this.putAbsent(before, key, 0, key.length, hash)
    const { value, version, deadline, pinned } = known
    const source = byteSource(value)
    return this.put(before, key, 0, key.length, hash, source, 0, value.length, version, deadline, pinned)
  }

  /** Copies a record from another table into this table. */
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
    // An entry that was deleted and then recreated gets a new record at the end. Eviction judges age by position, and would treat a reused
    // record as old.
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

  /**
   * Returns the next record after `ref` in insertion order, skipping superseded records, or 0 at the end. Pass 0 to get the first record.
   */
  next(ref: number): number {
    let next = this.records.next(ref)
    while (next !== 0 && this.records.isSuperseded(next)) next = this.records.next(next)
    return next
  }

  /** The record that `dropOldest` will drop next, even if it is superseded. 0 if the table is empty. */
  get oldest(): number {
    return this.records.next(this.#dropped)
  }

  /**
   * Drops the oldest record, so that lookups no longer find it. Its memory is released when its whole chunk is freed. Returns false if the
   * table is empty.
   */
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
    // Reuse the record if the value fits, unless that would leave a large record less than half full.
    if (!forceAppend && valueLength <= capacity && !(isOwn && valueLength * 2 < capacity)) return before
    // Grow the capacity by half, so that the superseded records of a steadily growing value waste at most a few times its size.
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

/** A buffer that is read in place at arbitrary offsets. It holds either a log entry's payload or a single value. */
export interface ByteSource {
  readonly bytes: Uint8Array
  /** A view of the same memory as `bytes`. */
  readonly view: DataView
}

export function byteSource(bytes: Uint8Array): ByteSource {
  return { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength) }
}
