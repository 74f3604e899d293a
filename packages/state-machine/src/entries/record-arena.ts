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
import { assert } from '../assert.ts'
import { ENTRY_OVERHEAD_BYTES } from './entry.ts'

/** Records are aligned to units of this size. */
const UNIT_BYTES = 8

/** A block of memory that holds consecutive records of an entry table. */
export interface RecordChunk {
  readonly bytes: Uint8Array
  /** A view of the same memory with one float per 8-byte unit. */
  readonly floats: Float64Array
  /** A view of the same memory with two words per 8-byte unit. Native byte order is safe because the words never leave the process. */
  readonly words: Int32Array
  /** A view of the same memory for accessing values, which are always little-endian. */
  readonly view: DataView
  /** The number of units that records occupy, from the start of the chunk. */
  used: number
}

/** The fields of a record that a write needs before it replaces the record. */
export interface RecordHeader {
  exists: boolean
  version: number
  deadline: number
  pinned: boolean
  valueLength: number
  low: number
  high: number
}

function recordChunk(units: number): RecordChunk {
  const buffer = new ArrayBuffer(units * UNIT_BYTES)
  return {
    bytes: new Uint8Array(buffer),
    floats: new Float64Array(buffer),
    words: new Int32Array(buffer),
    view: new DataView(buffer),
    used: 0,
  }
}

/** An empty placeholder for freed chunks. */
const noChunk: RecordChunk = recordChunk(0)

/** The size of a full chunk: 1 MiB. */
const CHUNK_UNITS = 131_072
const UNIT_BITS = 17
const UNIT_MASK = CHUNK_UNITS - 1
const CHUNKS_MAX = 32_768
/** The size of the first chunk: 4 KiB. Chunk sizes double from there, so a table with few entries stays small. */
const FIRST_CHUNK_UNITS = 512
/** 128 KiB. A larger record gets its own chunk, which is freed when the record is superseded. */
const OWN_CHUNK_UNITS = 16_384
/** A record whose value capacity is below this size never has its own chunk, however long its key is. */
const OWN_CHUNK_VALUE_MIN = 65_536

const CACHE_LINE_WORDS = 16

const HEAD_BYTES = 40
const KEY_LENGTH_MASK = 0xffff
const ABSENT = 0x1_0000
/** Flag: a newer record for the same key has replaced this record. */
const SUPERSEDED = 0x2_0000
/** Flag: the entry is never evicted. */
const PINNED = 0x4_0000
/**
 * Flag: the entry has been used since it was inserted or last checked for eviction (SIEVE's visited bit). This flag is local, not part of
 * the replicated state.
 */
const VISITED = 0x8_0000

// Field offsets in the record header, in 32-bit words.
const LOW = 4
const HIGH = 5
const KEY_AND_FLAGS = 6
const VALUE_LENGTH = 7
const CAPACITY = 8
const KEY_HASH = 9

export class RecordArena {
  #chunks: RecordChunk[] = []
  /** The number of the chunk to which small records are appended. */
  #last = -1
  /** Numbers of chunks that `supersede` has freed. */
  readonly #free: number[] = []
  /** How many times a freed chunk number has been reused. Records in such a chunk precede older records in iteration order. */
  reusedChunks = 0
  /** The chunk and unit up to which records have been dropped. References below this position are invalid. */
  #droppedChunk = 0
  #droppedUnit = 0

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
    into.pinned = (keyAndFlags & PINNED) !== 0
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

  isPinned(ref: number): boolean {
    return (this.#word(ref, KEY_AND_FLAGS) & PINNED) !== 0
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
    if (this.isDropped(ref)) return false
    const { words, bytes: own } = this.chunk(ref)
    const head = (ref & UNIT_MASK) * 2
    if (((words[head + KEY_AND_FLAGS] ?? 0) & KEY_LENGTH_MASK) !== length) return false
    const keyAt = head * 4 + HEAD_BYTES
    for (let byte = 0; byte < length; byte++) if (own[keyAt + byte] !== bytes[at + byte]) return false
    return true
  }

  /**
   * A faster `hasKey` for a reference that is known to have pointed to this key earlier. A reference can come to point to another key only
   * if its chunk number is reused. That happens only for chunks with a single record, so only references to offset 0 need a key comparison.
   */
  stillHasKey(ref: number, bytes: Uint8Array, at: number, length: number): boolean {
    return (ref & UNIT_MASK) !== 0 ? !this.isDropped(ref) : this.hasKey(ref, bytes, at, length)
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
    for (let byte = 0; byte < length; byte++) own[keyAt + byte] = bytes[at + byte] ?? 0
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
    pinned: boolean,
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
      ((words[head + KEY_AND_FLAGS] ?? 0) & ~(ABSENT | PINNED)) | (pinned ? PINNED : 0)
  }

  fillAbsent(ref: number): void {
    this.fill(ref, 0, 0, 0, 0, 0, false)
    const { words } = this.chunk(ref)
    const index = (ref & UNIT_MASK) * 2 + KEY_AND_FLAGS
    words[index] = ((words[index] ?? 0) & ~VISITED) | ABSENT
  }

  /** Marks a record as replaced by a newer record. Returns whether its memory was freed. */
  supersede(ref: number): boolean {
    const index = (ref & UNIT_MASK) * 2 + KEY_AND_FLAGS
    const { words } = this.chunk(ref)
    words[index] = (words[index] ?? 0) | SUPERSEDED
    if (!this.hasOwnChunk(ref)) return false
    const number = ref >>> UNIT_BITS
    this.#chunks[number] = noChunk
    this.#free.push(number)
    return true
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
    let number = ref >>> UNIT_BITS
    let unit = ref === 0 ? 0 : (ref & UNIT_MASK) + this.#units(ref)
    while (number < this.#chunks.length) {
      const used = this.#chunks[number]?.used ?? 0
      // Unit 0 of chunk 0 stays unused, so that no reference is 0.
      if (number === 0 && unit === 0 && used > 0) unit = 1
      if (unit < used) return (number << UNIT_BITS) | unit
      number += 1
      unit = 0
    }
    return 0
  }

  /** Drops this record and all records before it, and frees the chunks before this record's chunk. */
  drop(ref: number): void {
    const number = ref >>> UNIT_BITS
    const end = (ref & UNIT_MASK) + this.#units(ref)
    for (let passed = this.#droppedChunk; passed < number; passed++) this.#chunks[passed] = noChunk
    this.#droppedChunk = number
    // Cap the position, because a chunk that holds one large record may extend beyond the highest offset that a reference can encode.
    this.#droppedUnit = Math.min(end, CHUNK_UNITS)
  }

  isDropped(ref: number): boolean {
    const number = ref >>> UNIT_BITS
    return (
      number < this.#droppedChunk || (number === this.#droppedChunk && (ref & UNIT_MASK) < this.#droppedUnit)
    )
  }

  #units(ref: number): number {
    return unitsOf(this.keyLength(ref), this.capacity(ref))
  }

  #allocate(units: number): number {
    const last = this.#chunks[this.#last]
    if (last !== undefined && last.used + units <= last.floats.length) {
      last.used += units
      return (this.#last << UNIT_BITS) | (last.used - units)
    }
    const doubled = last === undefined ? FIRST_CHUNK_UNITS : last.floats.length * 2
    const chunk = recordChunk(Math.min(CHUNK_UNITS, Math.max(doubled, nextPowerOfTwo(units + 1))))
    this.#last = this.#add(chunk)
    const unit = this.#last === 0 ? 1 : 0
    chunk.used = unit + units
    return (this.#last << UNIT_BITS) | unit
  }

  #ownChunk(units: number): number {
    // Skip chunk 0, because a record at its start would get the reserved reference 0.
    if (this.#chunks.length === 0) this.#chunks.push(noChunk)
    const chunk = recordChunk(units)
    chunk.used = units
    return this.#add(chunk) << UNIT_BITS
  }

  #add(chunk: RecordChunk): number {
    const free = this.#free.pop()
    // Do not reuse a chunk number that `drop` has passed, because records in that chunk would appear to be dropped.
    const isReused = free !== undefined && free > this.#droppedChunk
    const number = isReused ? free : this.#chunks.length
    if (isReused) this.reusedChunks += 1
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
