// S3-FIFO's small queue: the keys of the newest entries, in the order of their versions. They are kept in blocks of typed arrays, because
// the garbage collector would have to walk an object for each.
import { LOOPED_BYTES_MAX } from '../entries/key-name.ts'

export interface QueuedKey {
  readonly key: Uint8Array
  readonly hash: number
  /** The version with which the entry was inserted. It may have been changed or removed since. */
  readonly version: number
  readonly entryBytes: number
  /** The queue remembers it, because the leader judges a cold entry without reading its row. */
  readonly isKept: boolean
}

const BLOCK_KEYS = 256
const BLOCK_KEY_BYTES = 6_144
/** A block has at least this many times the length of its first key, so that long keys waste little of it. */
const FIRST_KEY_FACTOR = 2
const BLOCK_FIELD_BYTES = BLOCK_KEYS * 20

interface Block {
  readonly versions: Float64Array
  /** Three numbers for each key: its hash, the size of its entry (negated if it is kept), and its end in `keys`. */
  readonly fields: Int32Array
  readonly keys: Uint8Array
  /** The keys in [first, end) are queued. Invariant: there is at least one. */
  first: number
  end: number
}

export class SmallQueue {
  #blocks: Block[] = []
  #bytes = 0
  #entryBytes = 0
  #newestVersion = 0

  /** The total size that the entries had when they were queued. */
  get entryBytes(): number {
    return this.#entryBytes
  }

  /** The memory that the queue uses. */
  get bytes(): number {
    return this.#bytes
  }

  get oldestVersion(): number {
    const [block] = this.#blocks
    return block?.versions[block.first] ?? Infinity
  }

  /** Queues the key bytes[at..at + length). Ignores a repeated version, which entries from different shards can have. */
  push(
    bytes: Uint8Array,
    at: number,
    length: number,
    hash: number,
    version: number,
    entryBytes: number,
    isKept = false,
  ): void {
    if (version <= this.#newestVersion) return
    this.#newestVersion = version
    const block = this.#blockFor(length)
    const { fields, keys, end } = block
    const keyAt = keyStart(block, end)
    if (length > LOOPED_BYTES_MAX) keys.set(bytes.subarray(at, at + length), keyAt)
    else for (let byte = 0; byte < length; byte++) keys[keyAt + byte] = bytes[at + byte] ?? 0
    block.versions[end] = version
    fields[3 * end] = hash
    fields[3 * end + 1] = isKept ? -entryBytes : entryBytes
    fields[3 * end + 2] = keyAt + length
    block.end += 1
    this.#entryBytes += entryBytes
  }

  /** Puts a queue with lower versions in front of this one. */
  prepend(older: SmallQueue): void {
    this.#blocks = [...older.#blocks, ...this.#blocks]
    this.#bytes += older.#bytes
    this.#entryBytes += older.#entryBytes
    this.#newestVersion = Math.max(this.#newestVersion, older.#newestVersion)
  }

  /** Removes and returns the oldest key. */
  shift(): QueuedKey | undefined {
    const [block] = this.#blocks
    if (block === undefined) return undefined
    const { fields, first } = block
    const size = fields[3 * first + 1] ?? 0
    const queued = {
      key: block.keys.slice(keyStart(block, first), keyStart(block, first + 1)),
      hash: fields[3 * first] ?? 0,
      version: block.versions[first] ?? 0,
      entryBytes: Math.abs(size),
      isKept: size < 0,
    }
    this.dropOldest()
    return queued
  }

  dropOldest(): void {
    const [block] = this.#blocks
    if (block === undefined) return
    this.#entryBytes -= Math.abs(block.fields[3 * block.first + 1] ?? 0)
    block.first += 1
    if (block.first < block.end) return
    this.#blocks.shift()
    this.#bytes -= BLOCK_FIELD_BYTES + block.keys.length
  }

  has(version: number): boolean {
    if (version < this.oldestVersion) return false
    const blocks = this.#blocks
    const block = blocks[lastAtMost(version, 0, blocks.length, (at) => versionAt(blocks[at], 0))]
    if (block === undefined) return false
    return (
      versionAt(
        block,
        lastAtMost(version, block.first, block.end, (at) => versionAt(block, at)),
      ) === version
    )
  }

  #blockFor(keyLength: number): Block {
    const last = this.#blocks.at(-1)
    if (
      last !== undefined &&
      last.end < BLOCK_KEYS &&
      keyStart(last, last.end) + keyLength <= last.keys.length
    )
      return last
    const block = {
      versions: new Float64Array(BLOCK_KEYS),
      fields: new Int32Array(3 * BLOCK_KEYS),
      keys: new Uint8Array(Math.max(BLOCK_KEY_BYTES, FIRST_KEY_FACTOR * keyLength)),
      first: 0,
      end: 0,
    }
    this.#blocks.push(block)
    this.#bytes += BLOCK_FIELD_BYTES + block.keys.length
    return block
  }
}

const versionAt = (block: Block | undefined, index: number): number => block?.versions[index] ?? 0

const keyStart = ({ fields }: Block, index: number): number =>
  index === 0 ? 0 : (fields[3 * index - 1] ?? 0)

/** Returns the last index in [from, end) whose value is at most `value`. The values ascend, and the first is at most `value`. */
function lastAtMost(value: number, from: number, end: number, valueAt: (index: number) => number): number {
  let low = from
  let high = end
  while (high - low > 1) {
    const middle = (low + high) >>> 1
    if (valueAt(middle) <= value) low = middle
    else high = middle
  }
  return low
}
