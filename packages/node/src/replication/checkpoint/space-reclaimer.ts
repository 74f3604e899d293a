// Reclaims the space of deleted entries while the disk is full. LevelDB keeps them in its files until new writes trigger a compaction, but
// a node with a full disk refuses writes.
import type { Storage } from '@quorate/storage'

export interface SpaceReclaimerDeps {
  readonly storage: Pick<Storage, 'lowOnSpace' | 'store'>
  /** `storedByShard` returns each local shard with the size of its entries in bytes. */
  readonly replicas: { storedByShard(): Iterable<{ readonly group: number; readonly bytes: number }> }
}

/** A shard's files are rewritten once this fraction of their data is deleted. Below that, a rewrite is not worth its cost. */
const DELETED_RATIO_MIN = 1 / 16

export class SpaceReclaimer {
  readonly #deps: SpaceReclaimerDeps
  #isBusy = false
  /** True if a checkpoint, which may contain deletions, was written since the last pass began. */
  #isDue = false
  #isClosed = false

  constructor(deps: SpaceReclaimerDeps) {
    this.#deps = deps
  }

  /** Called after each checkpoint, because checkpoints write deletions to the store's files. */
  maybeReclaim(): void {
    this.#isDue = true
    if (this.#isBusy || !this.#deps.storage.lowOnSpace) return
    this.#isBusy = true
    // Errors can be ignored, because the next checkpoint reports a failed store.
    this.#run()
      .catch(() => {})
      .finally(() => {
        this.#isBusy = false
      })
  }

  /** Stops reclaiming after the current shard. */
  close(): void {
    this.#isClosed = true
  }

  async #run(): Promise<void> {
    const { storage, replicas } = this.#deps
    while (this.#isDue && storage.lowOnSpace) {
      this.#isDue = false
      // Process every shard, even after some space is free. Otherwise writes would soon fill that space and be refused again.
      for (const { group, bytes } of replicas.storedByShard()) {
        if (this.#isClosed) return
        const inFiles = await storage.store.fileBytes(group)
        if (inFiles - bytes > inFiles * DELETED_RATIO_MIN) await storage.store.mergeFiles(group)
      }
    }
  }
}
