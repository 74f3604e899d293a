// Write batches that reuse their native memory (docs/internals/storage.md, "Pauses").
//
// ClassicLevel allows one write for each batch, and frees the batch only when it is garbage collected. Each batch would therefore grow by
// doubling, in fresh pages, which took a sixth of the event loop's time while a cache filled. This module calls the methods that
// abstract-level specifies for implementations, which have no such limit. They check nothing, so the module must.
/* oxlint-disable no-underscore-dangle -- abstract-level chose these names. */
import assert from 'node:assert/strict'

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

export class LevelBatches {
  readonly #database: BatchDatabase
  /** An empty batch that nothing uses. The reference is weak, so that an idle node gives the memory back. */
  #spare: WeakRef<NativeBatch> | null = null

  constructor(database: BatchDatabase) {
    this.#database = database
  }

  begin(): LevelBatch {
    let native: NativeBatch | null = this.#spare?.deref() ?? this.#create()
    this.#spare = null
    const inUse = (): NativeBatch => native ?? assert.fail('the batch has ended')
    const end = (): NativeBatch => {
      const ended = inUse()
      native = null
      return ended
    }
    return {
      put: (key, value) => inUse()._put(key, value),
      del: (key) => inUse()._del(key),
      write: () => this.#write(end()),
      discard: () => this.#keep(end()),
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
    this.#keep(native)
  }

  #keep(native: NativeBatch): void {
    native._clear()
    this.#spare = new WeakRef(native)
  }
}
