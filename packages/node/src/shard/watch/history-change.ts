// A change in a history window. Most changes are never sent, yet all survive long enough to burden the garbage collector. So a change is
// one small object, and its key and value stay in a chunk until they are needed.
import { changeBytes, ChangeChunk, type TaggedChange } from '@quorate/protocol'

/** Small records share chunks of this size, and larger ones have a chunk of their own. */
const CHUNK_BYTES = 16_384
const SHARED_BYTES_MAX = 2_048
/** What the objects of a change and of a chunk take on the heap of Node 20. */
const CHANGE_OVERHEAD_BYTES = 190
const CHUNK_OVERHEAD_BYTES = 500

/** What a window knows of a change besides its record. */
export interface ChangeInfo {
  /** The latest slot move in which the shard had taken a step when the change was applied. */
  readonly move: number
  /** When it was applied here, monotonic ms. */
  readonly at: number
  /** The change only prolongs a time to live. */
  readonly isRenewal: boolean
  /** The version of the first change of its `transact`, or its own. */
  readonly transactionVersion: number
}

export class HistoryChange implements ChangeInfo {
  readonly type = 'change'
  readonly version: number
  readonly index: number
  readonly move: number
  readonly at: number
  readonly isRenewal: boolean
  readonly transactionVersion: number
  /** The length of the record. */
  readonly bytes: number
  readonly #chunk: ChangeChunk
  readonly #start: number

  constructor(change: TaggedChange, info: ChangeInfo, chunks: ChunkAllocator) {
    this.version = change.version
    this.index = change.index
    this.move = info.move
    this.at = info.at
    this.isRenewal = info.isRenewal
    this.transactionVersion = info.transactionVersion
    this.bytes = changeBytes(change)
    this.#chunk = chunks.chunkFor(this.bytes)
    this.#start = this.#chunk.add(change)
  }

  get memoryBytes(): number {
    return this.bytes + CHANGE_OVERHEAD_BYTES + (this.bytes > SHARED_BYTES_MAX ? CHUNK_OVERHEAD_BYTES : 0)
  }

  /** Returns the key, with one character for each byte. */
  name(): string {
    return this.#chunk.keyName(this.#start)
  }

  encoded(): Uint8Array {
    return this.#chunk.record(this.#start, this.bytes)
  }
}

/** Hands out the memory for the changes of one window. A chunk is garbage once the window has dropped its last change. */
export class ChunkAllocator {
  #shared: ChangeChunk | null = null

  chunkFor(bytes: number): ChangeChunk {
    if (bytes > SHARED_BYTES_MAX) return new ChangeChunk(bytes)
    if (this.#shared === null || this.#shared.freeBytes < bytes) this.#shared = new ChangeChunk(CHUNK_BYTES)
    return this.#shared
  }
}
