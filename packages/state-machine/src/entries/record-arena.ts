/**
 * Records of an entry table in chunks of up to 1 MiB, nearly in the order of their arrival. A record is named by a reference: chunk
 * number and unit in the chunk, as one 32-bit integer (0 = none). The arena does not know which record of a key is the newest.
 *
 *     version f64 | deadline f64 | hash low u32 | hash high u32 | key length and flags u32 | value length u32 | capacity u32 |
 *     key hash u32 | key | value, up to its capacity
 *
 * The key stands next to the head, so that comparing it touches no further cache line.
 */
import { assert } from '../assert.ts'
import { ENTRY_OVERHEAD_BYTES } from './entry.ts'

/** Records begin at multiples of this. */
const UNIT_BYTES = 8

/** A piece of memory with records of an entry table, one behind the other. */
export interface RecordChunk {
  readonly bytes: Uint8Array
  /** The same memory, as one number per unit. */
  readonly floats: Float64Array
  /** The same memory, as two numbers per unit. They have the machine's own byte order, as they never leave the process. */
  readonly words: Int32Array
  /** The same memory, for values, which are always little endian. */
  readonly view: DataView
  /** Units from the beginning that records take. */
  used: number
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

/** Stands in the place of a freed chunk. */
const noChunk: RecordChunk = recordChunk(0)

/** 1 MiB. */
const CHUNK_UNITS = 131_072
const UNIT_BITS = 17
const UNIT_MASK = CHUNK_UNITS - 1
const CHUNKS_MAX = 32_768
/** Size of the first chunk, 4 KiB. Each further chunk is twice as large, so that a table of few entries is small. */
const FIRST_CHUNK_UNITS = 512
/** 128 KiB: a larger record has a chunk of its own, which is freed when another record takes its place. */
const OWN_CHUNK_UNITS = 16_384
/** A record with less room for its value has no chunk of its own, however long its key is. */
const OWN_CHUNK_VALUE_MIN = 65_536

const HEAD_BYTES = 40
const KEY_LENGTH_MASK = 0xffff
const ABSENT = 0x1_0000
/** Flag: another record of the same key has taken this one's place. */
const SUPERSEDED = 0x2_0000
/** Flag: the entry is never evicted. */
const PINNED = 0x4_0000
/**
 * Flag: the entry was used since it came or since the eviction hand last passed. It belongs to this process, not to the replicated state.
 */
const VISITED = 0x8_0000

// Places in the head, in words.
const LOW = 4
const HIGH = 5
const KEY_AND_FLAGS = 6
const VALUE_LENGTH = 7
const CAPACITY = 8
const KEY_HASH = 9

export class RecordArena {
  #chunks: RecordChunk[] = []
  /** The chunk that takes the next small record. */
  #last = -1
  /** Numbers of chunks that `supersede` has freed. */
  readonly #free: number[] = []
  /** How often a new record got the number of a freed chunk. Such a record stands before older ones. */
  reusedChunks = 0
  /** The place up to which records are dropped: chunk and unit. References below are invalid. */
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

  version(ref: number): number {
    return this.chunk(ref).floats[ref & UNIT_MASK] ?? 0
  }

  /** Milliseconds of the log clock; 0 = none. */
  deadline(ref: number): number {
    return this.chunk(ref).floats[(ref & UNIT_MASK) + 1] ?? 0
  }

  /** A signed number. */
  low(ref: number): number {
    return this.#word(ref, LOW)
  }

  /** A signed number. */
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

  /** Returns the memory of the record, as it is counted. */
  countedBytes(ref: number): number {
    return this.keyLength(ref) + this.capacity(ref) + ENTRY_OVERHEAD_BYTES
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
   * As `hasKey`, for a key whose record it once was. Only the number of a whole chunk is ever used again. So only the first record of a
   * chunk can belong to another key by now.
   */
  stillHasKey(ref: number, bytes: Uint8Array, at: number, length: number): boolean {
    return (ref & UNIT_MASK) !== 0 ? !this.isDropped(ref) : this.hasKey(ref, bytes, at, length)
  }

  /** Appends a record with room for `capacity` bytes of value. It is absent until it is filled. */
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

  /** Marks a record that is not to be found any more. Returns whether its memory was freed. */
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

  /** True for the chunk that takes the next small record. Such a record may then stand before large ones that came earlier. */
  isGrowing(ref: number): boolean {
    return ref >>> UNIT_BITS === this.#last
  }

  /** True if both are records of the same chunk. */
  inSameChunk(ref: number, other: number): boolean {
    return ref !== 0 && ref >>> UNIT_BITS === other >>> UNIT_BITS
  }

  /**
   * Returns the record behind `ref` (0: the first one), superseded or not; 0 if there is none. This is not the order of arrival: see
   * `isGrowing`.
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

  /** Drops the record and all before it; chunks without any other record are freed. */
  drop(ref: number): void {
    const number = ref >>> UNIT_BITS
    const end = (ref & UNIT_MASK) + this.#units(ref)
    for (let passed = this.#droppedChunk; passed < number; passed++) this.#chunks[passed] = noChunk
    this.#droppedChunk = number
    // In a chunk of one record the end may lie beyond the highest unit that a reference can name.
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
    // In chunk 0 the reference would be 0.
    if (this.#chunks.length === 0) this.#chunks.push(noChunk)
    const chunk = recordChunk(units)
    chunk.used = units
    return this.#add(chunk) << UNIT_BITS
  }

  #add(chunk: RecordChunk): number {
    const free = this.#free.pop()
    // Numbers that `drop` has passed are not used again: a record there would count as dropped.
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

/** Rounds up, as values begin at a multiple of four. */
function alignTo4(keyLength: number): number {
  return (keyLength + 3) & ~3
}

function nextPowerOfTwo(value: number): number {
  return 2 ** Math.ceil(Math.log2(value))
}
