/**
 * Stores the records of an entry table in chunks of up to 1 MiB, roughly in insertion order. A record is identified by a 32-bit reference
 * that packs its chunk number and its offset in 8-byte units (0 = no record). The arena does not track which of a key's records is the
 * newest. The record layout is:
 *
 *     version f64 | deadline f64 | hash low u32 | hash high u32 | key length and flags u32 |
 *     value length u32 | capacity u32 | key hash u32 | key | value, up to its capacity
 *
 * The key directly follows the header, so that comparing it touches no extra cache line.
 */
import { classIn, type EntryClass, isPinnedIn, releasedMemory } from '@quorate/protocol'
import { assert } from '../assert.ts'
import { ENTRY_OVERHEAD_BYTES } from './entry.ts'
import { LOOPED_BYTES_MAX } from './key-name.ts'
import { CHUNK_UNITS, type ChunkSource, type RecordChunk, recordChunk, UNIT_BYTES } from './record-chunk.ts'

/** The fields of a record that a write needs before it replaces the record. */
export interface RecordHeader {
  exists: boolean
  version: number
  deadline: number
  flags: number
  valueLength: number
  low: number
  high: number
}

/** An empty placeholder for freed chunks. */
const noChunk: RecordChunk = recordChunk(0)

const UNIT_BITS = 17
const UNIT_MASK = CHUNK_UNITS - 1
const CHUNKS_MAX = 32_768
/** The size of the first chunk: 4 KiB. Chunks grow with the arena, so a table with few entries stays small. */
const FIRST_CHUNK_UNITS = 512
/** 128 KiB. A larger record gets its own chunk, which is freed when the record is superseded. */
const OWN_CHUNK_UNITS = 16_384
/** A record whose value capacity is below this size never has its own chunk, however long its key is. */
const OWN_CHUNK_VALUE_MIN = 65_536

const CACHE_LINE_WORDS = 16

const HEAD_BYTES = 40
const KEY_LENGTH_MASK = 0xffff
const ABSENT = 0x1_0000
/** Flag: the record is dead, because a newer record for the same key has replaced it, or because it was removed. */
const SUPERSEDED = 0x2_0000
/** Flag: the entry was used since the hand of the hot entries last passed it. This flag is not part of the replicated state. */
const VISITED = 0x4_0000
/** The bits from here on hold the entry's own flags (`entryFlagsOf`). */
const ENTRY_FLAGS_SHIFT = 19
const ENTRY_FLAGS = 0b111 << ENTRY_FLAGS_SHIFT

// Field offsets in the record header, in 32-bit words.
const LOW = 4
const HIGH = 5
const KEY_AND_FLAGS = 6
const VALUE_LENGTH = 7
const CAPACITY = 8
const KEY_HASH = 9

export class RecordArena {
  /** Number 0 is never used, so that no reference is 0. */
  readonly #chunks: RecordChunk[] = [noChunk]
  readonly #pool: ChunkSource | null
  /** The total size of the chunks for small records. */
  #sharedUnits = 0
  /** The number of the chunk to which small records are appended, or 0. */
  #last = 0
  /** The numbers of freed chunks. */
  readonly #free: number[] = []
  /** How many times a freed chunk number has been reused. Records in such a chunk precede older records in iteration order. */
  reusedChunks = 0

  /** An arena with a `ChunkPool` must return its chunks with `freeAll`. */
  constructor(pool: ChunkSource | null) {
    this.#pool = pool
  }

  /** The fraction of the possible chunks that is in use. Each large record takes one. */
  get fullness(): number {
    return (this.#chunks.length - this.#free.length) / CHUNKS_MAX
  }

  chunk(ref: number): RecordChunk {
    return this.#chunks[ref >>> UNIT_BITS] ?? noChunk
  }

  /** Returns the offset of the record's value in its chunk. */
  valueAt(ref: number): number {
    return this.keyAt(ref) + alignTo4(this.keyLength(ref))
  }

  #word(ref: number, index: number): number {
    return this.chunk(ref).words[(ref & UNIT_MASK) * 2 + index] ?? 0
  }

  /**
   * Copies the record's header and returns the value's offset in its chunk. It looks up the chunk once, whereas each accessor looks it up
   * again.
   */
  readHeader(ref: number, into: RecordHeader): number {
    const { floats, words } = this.chunk(ref)
    const unit = ref & UNIT_MASK
    const head = unit * 2
    const keyAndFlags = words[head + KEY_AND_FLAGS] ?? 0
    into.exists = (keyAndFlags & ABSENT) === 0
    into.version = floats[unit] ?? 0
    into.deadline = floats[unit + 1] ?? 0
    into.flags = keyAndFlags >> ENTRY_FLAGS_SHIFT
    into.valueLength = words[head + VALUE_LENGTH] ?? 0
    into.low = words[head + LOW] ?? 0
    into.high = words[head + HIGH] ?? 0
    return this.keyAt(ref) + alignTo4(keyAndFlags & KEY_LENGTH_MASK)
  }

  version(ref: number): number {
    return this.chunk(ref).floats[ref & UNIT_MASK] ?? 0
  }

  /** Returns the expiry time on the log clock in ms, or 0 for no expiry. */
  deadline(ref: number): number {
    return this.chunk(ref).floats[(ref & UNIT_MASK) + 1] ?? 0
  }

  /** Returns the low half of the entry's hash, as a signed integer. */
  low(ref: number): number {
    return this.#word(ref, LOW)
  }

  /** Returns the high half of the entry's hash, as a signed integer. */
  high(ref: number): number {
    return this.#word(ref, HIGH)
  }

  keyLength(ref: number): number {
    return this.#word(ref, KEY_AND_FLAGS) & KEY_LENGTH_MASK
  }

  /** Returns the offset of the key in the record's chunk. */
  keyAt(ref: number): number {
    return (ref & UNIT_MASK) * UNIT_BYTES + HEAD_BYTES
  }

  keyHash(ref: number): number {
    return this.#word(ref, KEY_HASH)
  }

  valueLength(ref: number): number {
    return this.#word(ref, VALUE_LENGTH)
  }

  capacity(ref: number): number {
    return this.#word(ref, CAPACITY)
  }

  isAbsent(ref: number): boolean {
    return (this.#word(ref, KEY_AND_FLAGS) & ABSENT) !== 0
  }

  isSuperseded(ref: number): boolean {
    return (this.#word(ref, KEY_AND_FLAGS) & SUPERSEDED) !== 0
  }

  entryFlags(ref: number): number {
    return this.#word(ref, KEY_AND_FLAGS) >> ENTRY_FLAGS_SHIFT
  }

  isPinned(ref: number): boolean {
    return isPinnedIn(this.entryFlags(ref))
  }

  entryClass(ref: number): EntryClass | undefined {
    return classIn(this.entryFlags(ref))
  }

  isVisited(ref: number): boolean {
    return (this.#word(ref, KEY_AND_FLAGS) & VISITED) !== 0
  }

  setVisited(ref: number, visited: boolean): void {
    const index = (ref & UNIT_MASK) * 2 + KEY_AND_FLAGS
    const { words } = this.chunk(ref)
    const word = words[index] ?? 0
    words[index] = visited ? word | VISITED : word & ~VISITED
  }

  hasOwnChunk(ref: number): boolean {
    return this.capacity(ref) >= OWN_CHUNK_VALUE_MIN && this.#units(ref) > OWN_CHUNK_UNITS
  }

  /** Returns the record's size for memory accounting. */
  countedBytes(ref: number): number {
    return this.keyLength(ref) + this.capacity(ref) + ENTRY_OVERHEAD_BYTES
  }

  /** Returns the size of the record's entry, as the shard's limit counts it. */
  entryBytes(ref: number): number {
    return this.keyLength(ref) + this.valueLength(ref) + ENTRY_OVERHEAD_BYTES
  }

  /**
   * Loads the first two cache lines of each record, which hold its header and the start of its key. Skips a record at the very end of its
   * chunk. Overwrites `refs`.
   */
  preload(refs: Int32Array, count: number): void {
    for (let index = 0; index < count; index++) {
      const ref = refs[index] ?? 0
      if (ref === 0) continue
      const { words } = this.chunk(ref)
      const head = (ref & UNIT_MASK) * 2
      if (head + CACHE_LINE_WORDS < words.length)
        refs[index] = (words[head] ?? 0) ^ (words[head + CACHE_LINE_WORDS] ?? 0)
    }
  }

  hasKey(ref: number, bytes: Uint8Array, at: number, length: number): boolean {
    const { words, bytes: own } = this.chunk(ref)
    const head = (ref & UNIT_MASK) * 2
    if (((words[head + KEY_AND_FLAGS] ?? 0) & KEY_LENGTH_MASK) !== length) return false
    const keyAt = head * 4 + HEAD_BYTES
    for (let byte = 0; byte < length; byte++) if (own[keyAt + byte] !== bytes[at + byte]) return false
    return true
  }

  /**
   * A faster `hasKey` for a reference that is known to have pointed to this key earlier. A reference can come to point to another key only
   * if its chunk number is reused. An overlay frees only chunks with a single record, so only references to offset 0 need a key comparison.
   */
  stillHasKey(ref: number, bytes: Uint8Array, at: number, length: number): boolean {
    return (ref & UNIT_MASK) !== 0 || this.hasKey(ref, bytes, at, length)
  }

  /** Appends a record that can hold a value of `capacity` bytes. The record is marked absent until `fill` is called. */
  append(hash: number, bytes: Uint8Array, at: number, length: number, capacity: number): number {
    const units = unitsOf(length, capacity)
    const ref = units > OWN_CHUNK_UNITS ? this.#ownChunk(units) : this.#allocate(units)
    const chunk = this.chunk(ref)
    const head = (ref & UNIT_MASK) * 2
    const { words } = chunk
    words[head + KEY_AND_FLAGS] = length | ABSENT
    words[head + CAPACITY] = capacity
    words[head + KEY_HASH] = hash
    const keyAt = this.keyAt(ref)
    const own = chunk.bytes
    if (length > LOOPED_BYTES_MAX) own.set(bytes.subarray(at, at + length), keyAt)
    else for (let byte = 0; byte < length; byte++) own[keyAt + byte] = bytes[at + byte] ?? 0
    return ref
  }

  /** Sets everything but the value, which the caller writes at `valueAt`. */
  fill(
    ref: number,
    valueLength: number,
    version: number,
    deadline: number,
    low: number,
    high: number,
    flags: number,
  ): void {
    const { floats, words } = this.chunk(ref)
    const unit = ref & UNIT_MASK
    const head = unit * 2
    floats[unit] = version
    floats[unit + 1] = deadline
    words[head + LOW] = low
    words[head + HIGH] = high
    words[head + VALUE_LENGTH] = valueLength
    words[head + KEY_AND_FLAGS] =
      ((words[head + KEY_AND_FLAGS] ?? 0) & ~(ABSENT | ENTRY_FLAGS)) | (flags << ENTRY_FLAGS_SHIFT)
  }

  fillAbsent(ref: number): void {
    this.#releaseValue(ref)
    this.fill(ref, 0, 0, 0, 0, 0, 0)
    const { words } = this.chunk(ref)
    const index = (ref & UNIT_MASK) * 2 + KEY_AND_FLAGS
    words[index] = ((words[index] ?? 0) & ~VISITED) | ABSENT
  }

  /** Declares that views of the record's value are no longer valid. It has an effect only in tests. */
  #releaseValue(ref: number): void {
    releasedMemory.poison?.(this.chunk(ref).bytes, this.valueAt(ref), this.valueAt(ref) + this.capacity(ref))
  }

  /** Marks a record as dead. Returns whether its memory was freed. */
  supersede(ref: number): boolean {
    this.#releaseValue(ref)
    const index = (ref & UNIT_MASK) * 2 + KEY_AND_FLAGS
    const { words } = this.chunk(ref)
    words[index] = (words[index] ?? 0) | SUPERSEDED
    const isOwn = this.hasOwnChunk(ref)
    if (isOwn) this.#forget(ref >>> UNIT_BITS)
    else this.chunk(ref).deadBytes += this.countedBytes(ref)
    return isOwn
  }

  /** Returns the first record of the chunk with the most dead bytes, or 0 if no record is dead. */
  firstOfDeadest(): number {
    let deadest = 0
    let most = 0
    for (const [number, { deadBytes }] of this.#chunks.entries()) {
      if (deadBytes <= most) continue
      deadest = number
      most = deadBytes
    }
    return deadest << UNIT_BITS
  }

  /** Returns the first record of a chunk that the pool wants back, or 0. */
  firstDraining(): number {
    const slab = this.#pool?.draining ?? null
    if (slab === null) return 0
    const number = this.#chunks.findIndex(({ bytes }) => bytes.buffer === slab)
    return number < 0 ? 0 : number << UNIT_BITS
  }

  /** Appends no more records to the chunk of `ref`. */
  seal(ref: number): void {
    if (this.isGrowing(ref)) this.#last = 0
  }

  /** Frees the sealed chunk of `ref`, all of whose records are dead. */
  freeChunk(ref: number): void {
    const chunk = this.chunk(ref)
    this.#sharedUnits -= chunk.floats.length
    this.#forget(ref >>> UNIT_BITS)
    this.#release(chunk)
  }

  /** Frees all chunks. The arena must not be used afterwards. */
  freeAll(): void {
    for (const chunk of this.#chunks.splice(1)) this.#release(chunk)
  }

  #release(chunk: RecordChunk): void {
    releasedMemory.poison?.(chunk.bytes)
    this.#pool?.release(chunk)
  }

  #forget(number: number): void {
    this.#chunks[number] = noChunk
    this.#free.push(number)
  }

  /**
   * Returns true if `ref` is in the chunk to which small records are appended. A record added to that chunk may precede older large
   * records, which have their own chunks.
   */
  isGrowing(ref: number): boolean {
    return ref >>> UNIT_BITS === this.#last
  }

  inSameChunk(ref: number, other: number): boolean {
    return ref !== 0 && ref >>> UNIT_BITS === other >>> UNIT_BITS
  }

  /**
   * Returns the record after `ref`, even if it is superseded, or 0 at the end. Pass 0 to get the first record. The order can differ from
   * insertion order: see `isGrowing`.
   */
  next(ref: number): number {
    const unit = (ref & UNIT_MASK) + this.#units(ref)
    return unit < this.chunk(ref).used ? (ref & ~UNIT_MASK) | unit : this.afterChunk(ref)
  }

  /** Returns the first record after the chunk of `ref`, or 0 at the end. */
  afterChunk(ref: number): number {
    for (let number = (ref >>> UNIT_BITS) + 1; number < this.#chunks.length; number++)
      if (this.#chunks[number] !== noChunk) return number << UNIT_BITS
    return 0
  }

  #units(ref: number): number {
    return unitsOf(this.keyLength(ref), this.capacity(ref))
  }

  #allocate(units: number): number {
    const last = this.#chunks[this.#last] ?? noChunk
    if (last.used + units <= last.floats.length) {
      last.used += units
      return (this.#last << UNIT_BITS) | (last.used - units)
    }
    const pool = this.#pool
    const grown = this.#sharedUnits * (pool?.growth ?? 1)
    const size = Math.min(CHUNK_UNITS, nextPowerOfTwo(Math.max(FIRST_CHUNK_UNITS, grown, units)))
    const chunk = pool !== null && size === CHUNK_UNITS ? pool.take() : recordChunk(size)
    chunk.used = units
    this.#sharedUnits += size
    this.#last = this.#add(chunk)
    return this.#last << UNIT_BITS
  }

  #ownChunk(units: number): number {
    const chunk = recordChunk(units)
    chunk.used = units
    return this.#add(chunk) << UNIT_BITS
  }

  #add(chunk: RecordChunk): number {
    if (this.#free.length > 0) this.reusedChunks += 1
    const number = this.#free.pop() ?? this.#chunks.length
    assert(number < CHUNKS_MAX, `entry table exceeds ${CHUNKS_MAX} chunks`)
    this.#chunks[number] = chunk
    return number
  }
}

function unitsOf(keyLength: number, capacity: number): number {
  return (HEAD_BYTES + alignTo4(keyLength) + capacity + UNIT_BYTES - 1) >>> 3
}

/** Rounds a key length up, because the value that follows the key is 4-byte aligned. */
function alignTo4(keyLength: number): number {
  return (keyLength + 3) & ~3
}

function nextPowerOfTwo(value: number): number {
  return 2 ** Math.ceil(Math.log2(value))
}
