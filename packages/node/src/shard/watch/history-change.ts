// A change of one entry, as stored in a history window. Most changes are never sent, but all are retained long enough to burden the garbage
// collector. Each change is therefore one small object, and its key and record stay encoded in a buffer (a chunk) until needed.
import { changeBytes, ChangeChunk, encodeWatchRecord, type TaggedChange } from '@quorate/protocol'

/** Small records share chunks of this size, and larger ones have a chunk of their own. */
const CHUNK_BYTES = 16_384
const SHARED_BYTES_MAX = 2_048
/** The approximate heap size of a change object and of a chunk object. */
const CHANGE_OVERHEAD_BYTES = 190
const CHUNK_OVERHEAD_BYTES = 500

/** The metadata that the history window stores alongside a change's encoded record. */
export interface ChangeInfo {
  /** The id of the newest slot move that the shard had taken part in when the change was applied. */
  readonly move: number
  /** Monotonic time in ms at which this replica applied the change. */
  readonly at: number
  /** True if the change only extends the entry's ttl. */
  readonly isRenewal: boolean
  /** The version of the first change in the same `transact`, or this change's own version outside a transaction. */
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
  /** The length of the encoded record. */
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

  /** Returns the record for a watcher with `keysOnly`. */
  encodedKey(): Uint8Array {
    const { version, index } = this
    return encodeWatchRecord({
      type: 'gone',
      version,
      index,
      key: Buffer.from(this.name(), 'latin1'),
      why: 'deleted',
    })
  }
}

/** Allocates memory for one history window's changes. A chunk is garbage-collected once the window has dropped the chunk's last change. */
export class ChunkAllocator {
  #shared: ChangeChunk | null = null

  chunkFor(bytes: number): ChangeChunk {
    if (bytes > SHARED_BYTES_MAX) return new ChangeChunk(bytes)
    if (this.#shared === null || this.#shared.freeBytes < bytes) this.#shared = new ChangeChunk(CHUNK_BYTES)
    return this.#shared
  }
}
