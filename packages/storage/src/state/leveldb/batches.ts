// Write batches that reuse their native memory (docs/internals/storage.md, "Pauses").
//
// ClassicLevel allows one write for each batch, and frees the batch only when it is garbage collected. Each batch would therefore grow by
// doubling, in fresh pages, which took a sixth of the event loop's time while a cache filled. This module calls the methods that
// abstract-level specifies for implementations, which have no such limit. They check nothing, so the module must.
/* oxlint-disable no-underscore-dangle -- abstract-level chose these names. */
import assert from 'node:assert/strict'
import { clearTimeout, setTimeout } from 'node:timers'

/** Longer than the time between two checkpoints. */
const SPARE_MS = 15_000
/** Only a batch that fills this much of the memory is a reason to keep it. */
const USED_FRACTION = 1 / 4

interface NativeBatch {
  _put(key: Uint8Array, value: Uint8Array): void
  _del(key: Uint8Array): void
  _clear(): void
  _write(options: { sync: true }): Promise<void>
}

/** The subset of the ClassicLevel 3 API that this module uses. */
export interface BatchDatabase {
  readonly status: string
  detachResource(resource: unknown): void
}

export interface LevelBatch {
  put(key: Uint8Array, value: Uint8Array): void
  del(key: Uint8Array): void
  /** Writes and syncs the operations. This ends the batch, as `discard` does. */
  write(): Promise<void>
  discard(): void
}

interface ReusedBatch {
  readonly native: NativeBatch
  /** The most bytes that it has held. Its memory never shrinks. */
  peakBytes: number
}

export class LevelBatches {
  readonly #database: BatchDatabase
  readonly #spareMs: number
  /** An empty batch that nothing uses. A weak reference would not last until a busy node's next checkpoint. */
  #spare: ReusedBatch | null = null
  /** Drops `#spare`, so that a node gives the memory back when its load ends. Null after that. */
  #timer: NodeJS.Timeout | null = null

  constructor(database: BatchDatabase, spareMs: number = SPARE_MS) {
    this.#spareMs = spareMs
    this.#database = database
  }

  begin(): LevelBatch {
    const batch = this.#spare ?? { native: this.#create(), peakBytes: 0 }
    let native: NativeBatch | null = batch.native
    let bytes = 0
    this.#spare = null
    const inUse = (): NativeBatch => native ?? assert.fail('the batch has ended')
    const end = (): NativeBatch => {
      const ended = inUse()
      native = null
      return ended
    }
    return {
      put: (key, value) => {
        inUse()._put(key, value)
        bytes += key.length + value.length
      },
      del: (key) => {
        inUse()._del(key)
        bytes += key.length
      },
      write: () => this.#write(end()).then(() => this.#keep(batch, bytes)),
      discard: () => {
        end()
        this.#keep(batch, bytes)
      },
    }
  }

  #create(): NativeBatch {
    // Unlike `batch`, this also works while the database is being reopened. A native batch needs the database only for its write.
    const native = (this.#database as BatchDatabase & { _chainedBatch(): NativeBatch })._chainedBatch()
    // Otherwise the database would refer to the batch until it closes.
    this.#database.detachResource(native)
    return native
  }

  async #write(native: NativeBatch): Promise<void> {
    // A write to a closed database would crash the process. Closing waits for a write that has begun.
    if (this.#database.status !== 'open') throw new Error('the database is not open')
    await native._write({ sync: true })
  }

  #keep(batch: ReusedBatch, bytes: number): void {
    batch.native._clear()
    batch.peakBytes = Math.max(batch.peakBytes, bytes)
    if (bytes >= batch.peakBytes * USED_FRACTION) {
      if (this.#timer !== null) clearTimeout(this.#timer)
      this.#timer = setTimeout(() => {
        this.#spare = null
        this.#timer = null
      }, this.#spareMs).unref()
    }
    if (this.#timer !== null) this.#spare = batch
  }
}
