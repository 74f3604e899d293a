/**
 * A hash table of entries that allocates no object per entry (docs/internals/memory.md). It consists of an arena of records and
 * an index into the arena. A new value overwrites the old value in place if it fits. Therefore a frozen table must not be modified while a
 * checkpoint reads it, and all reads return copies.
 */
import { entryFlagsOf, ownedCopy } from '@quorate/protocol'
import { hashFlagsInto, type ShardEntry, type EntryFields, type MaybeEntry } from './entry.ts'
import {
  copyAndHashInto,
  finishHash,
  hashNumberInto,
  hashRangeInto,
  type HashLanes,
  laneSeeds,
} from '../hash.ts'
import { RecordArena } from './record-arena.ts'
import type { ChunkSource } from './record-chunk.ts'
import { RecordIndex } from './record-index.ts'

const lanes: HashLanes = { low: 0, high: 0 }

export class EntryTable {
  /** Stores the records, and provides the accessors for their fields. */
  readonly records: RecordArena
  /** If set, it is called with a copy of each key that is new in this table. */
  onNewKey: ((key: Uint8Array) => void) | null = null
  readonly #index: RecordIndex = new RecordIndex()
  #count = 0
  #bytes = 0
  #deadBytes = 0

  constructor(pool: ChunkSource | null = null) {
    this.records = new RecordArena(pool)
  }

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

  /** The part of `bytes` that superseded and removed records use. */
  get deadBytes(): number {
    return this.#deadBytes
  }

  get liveBytes(): number {
    return this.#bytes - this.#deadBytes
  }

  /**
   * Returns a reference to the record for the key bytes[at..at + length), or 0 if the key is not in the table. The reference is valid until
   * the next put.
   */
  find(bytes: Uint8Array, at: number, length: number, hash: number): number {
    return this.#index.find(hash, this.records, bytes, at, length)
  }

  /** Returns the records whose keys have unsigned hashes of at least `from` and below `to`, in any order. */
  withHashes(from: number, to: number): number[] {
    return this.#index.between(from, to)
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
    flags = 0,
  ): number {
    const { records } = this
    const ref = this.#allocateRecord(before, bytes, at, length, hash, valueLength)
    lanes.low = laneSeeds.low
    lanes.high = laneSeeds.high
    hashRangeInto(lanes, bytes, at, length)
    copyAndHashInto(lanes, source.view, valueAt, valueLength, records.chunk(ref).view, records.valueAt(ref))
    hashNumberInto(lanes, version)
    hashNumberInto(lanes, deadline)
    hashFlagsInto(lanes, flags)
    records.fill(ref, valueLength, version, deadline, finishHash(lanes.low), finishHash(lanes.high), flags)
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

  /** Stores an `ShardEntry` object, or marks the key as absent, and returns the record. */
  putEntry(key: Uint8Array, hash: number, known: EntryFields | null): number {
    const before = this.find(key, 0, key.length, hash)
    if (known === null) return this.putAbsent(before, key, 0, key.length, hash)
    const { value, version, deadline, pinned, entryClass } = known
    const flags = entryFlagsOf(pinned, entryClass)
    const source = byteSource(value)
    return this.put(before, key, 0, key.length, hash, source, 0, value.length, version, deadline, flags)
  }

  /** Like `putEntry`, but keeps the entry's own hash, which must have been made with this key. */
  putHashed(
    key: Uint8Array,
    hash: number,
    { value, version, deadline, low, high, pinned, entryClass }: ShardEntry,
  ): number {
    const { records } = this
    const ref = this.#allocateRecord(
      this.find(key, 0, key.length, hash),
      key,
      0,
      key.length,
      hash,
      value.length,
    )
    records.chunk(ref).bytes.set(value, records.valueAt(ref))
    records.fill(ref, value.length, version, deadline, low, high, entryFlagsOf(pinned, entryClass))
    return ref
  }

  /** Applies a record of a newer table to this table: copies an entry, or removes a key that the record marks as absent. */
  merge({ records: from }: EntryTable, ref: number): void {
    const { bytes } = from.chunk(ref)
    const [at, length, hash] = [from.keyAt(ref), from.keyLength(ref), from.keyHash(ref)]
    const before = this.find(bytes, at, length, hash)
    const valueLength = from.valueLength(ref)
    const unused = before === 0 ? -1 : this.records.capacity(before) - valueLength
    // A record may stay for a long time, so it is reused only if the value nearly fills it.
    if (!from.isAbsent(ref) && unused >= 0 && unused * 8 <= valueLength) return this.#copy(from, ref, before)
    if (before !== 0) this.remove(before)
    if (!from.isAbsent(ref))
      this.#copy(from, ref, this.#allocateRecord(0, bytes, at, length, hash, valueLength))
  }

  /** Moves a record to the end of the table. */
  move(ref: number): void {
    const { records } = this
    const hash = records.keyHash(ref)
    const { bytes } = records.chunk(ref)
    const to = this.#append(bytes, records.keyAt(ref), records.keyLength(ref), hash, records.valueLength(ref))
    if (records.isAbsent(ref)) records.fillAbsent(to)
    else this.#copy(records, ref, to)
    this.#index.replace(hash, ref, to)
    this.#supersede(ref)
  }

  #copy(from: RecordArena, ref: number, to: number): void {
    const { records } = this
    const [at, length] = [from.valueAt(ref), from.valueLength(ref)]
    records.chunk(to).bytes.set(from.chunk(ref).bytes.subarray(at, at + length), records.valueAt(to))
    records.fill(
      to,
      length,
      from.version(ref),
      from.deadline(ref),
      from.low(ref),
      from.high(ref),
      from.entryFlags(ref),
    )
    if (from.isVisited(ref)) records.setVisited(to, true)
  }

  /** Forgets a record's key. Unless the record is large, its memory stays in use until `freeChunk`. */
  remove(ref: number): void {
    this.#index.remove(this.records.keyHash(ref), ref)
    this.#count -= 1
    this.#supersede(ref)
  }

  /** Frees the sealed chunk of `ref`, all of whose records are dead. */
  freeChunk(ref: number): void {
    const { deadBytes } = this.records.chunk(ref)
    this.#bytes -= deadBytes
    this.#deadBytes -= deadBytes
    this.records.freeChunk(ref)
  }

  /** Returns a copy of the entry. */
  known(ref: number): MaybeEntry {
    const { records } = this
    if (records.isAbsent(ref)) return null
    const entry: ShardEntry = {
      value: this.value(ref),
      version: records.version(ref),
      deadline: records.deadline(ref),
      pinned: records.isPinned(ref),
      entryClass: records.entryClass(ref),
      low: records.low(ref) >>> 0,
      high: records.high(ref) >>> 0,
    }
    return entry
  }

  /** Returns the entry of a record that is not absent. Its value is a view, which is valid until the table changes. */
  view(ref: number): EntryFields {
    const { records } = this
    const at = records.valueAt(ref)
    const value = records.chunk(ref).bytes.subarray(at, at + records.valueLength(ref))
    return {
      value,
      version: records.version(ref),
      deadline: records.deadline(ref),
      pinned: records.isPinned(ref),
      entryClass: records.entryClass(ref),
    }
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

  #allocateRecord(
    before: number,
    bytes: Uint8Array,
    at: number,
    length: number,
    hash: number,
    valueLength: number,
  ): number {
    if (before === 0) {
      const ref = this.#append(bytes, at, length, hash, valueLength)
      this.#index.insert(hash, ref)
      this.#count += 1
      this.onNewKey?.(this.key(ref))
      return ref
    }
    const { records } = this
    const capacity = records.capacity(before)
    const isOwn = records.hasOwnChunk(before)
    // Reuse the record if the value fits, unless that would leave a large record less than half full.
    if (valueLength <= capacity && !(isOwn && valueLength * 2 < capacity)) return before
    // Grow the capacity by half, so that the superseded records of a steadily growing value waste at most a few times its size.
    const newCapacity = isOwn ? valueLength : Math.max(valueLength, capacity + (capacity >>> 1))
    const ref = this.#append(bytes, at, length, hash, newCapacity)
    this.#index.replace(hash, before, ref)
    this.#supersede(before)
    return ref
  }

  #supersede(ref: number): void {
    const counted = this.records.countedBytes(ref)
    if (this.records.supersede(ref)) this.#bytes -= counted
    else this.#deadBytes += counted
  }

  #append(bytes: Uint8Array, at: number, length: number, hash: number, capacity: number): number {
    const ref = this.records.append(hash, bytes, at, length, capacity)
    this.#bytes += this.records.countedBytes(ref)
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
