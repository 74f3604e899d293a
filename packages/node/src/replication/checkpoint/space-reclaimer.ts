// Gives back the space of deleted entries while a disk is full. LevelDB keeps them in its files until writes make it merge these, and a full
// disk takes no writes.
import type { Storage } from '@quorate/storage'

export interface SpaceReclaimerDeps {
  readonly storage: Pick<Storage, 'lowOnSpace' | 'store'>
  /** `storedByShard` returns the shards here, each with the bytes of its entries. */
  readonly replicas: { storedByShard(): Iterable<{ readonly group: number; readonly bytes: number }> }
}

/** A shard's files are written anew if at least this part of them is deleted: less would cost more than it brings. */
const DELETED_RATIO_MIN = 1 / 16

export class SpaceReclaimer {
  readonly #deps: SpaceReclaimerDeps
  #isBusy = false
  /** More was written meanwhile, which may have been deletions. */
  #isDue = false
  #isClosed = false

  constructor(deps: SpaceReclaimerDeps) {
    this.#deps = deps
  }

  /** Called after each checkpoint, as that brings deletions to the files. */
  maybeReclaim(): void {
    this.#isDue = true
    if (this.#isBusy || !this.#deps.storage.lowOnSpace) return
    this.#isBusy = true
    // If the store has failed, the next checkpoint tells it.
    this.#run()
      .catch(() => {})
      .finally(() => {
        this.#isBusy = false
      })
  }

  /** Ends after the shard that is under way. */
  close(): void {
    this.#isClosed = true
  }

  async #run(): Promise<void> {
    const { storage, replicas } = this.#deps
    while (this.#isDue && storage.lowOnSpace) {
      this.#isDue = false
      // All shards have their turn, also once there is some space: writes would soon fill it, and be refused again.
      for (const { group, bytes } of replicas.storedByShard()) {
        if (this.#isClosed) return
        const inFiles = await storage.store.fileBytes(group)
        if (inFiles - bytes > inFiles * DELETED_RATIO_MIN) await storage.store.mergeFiles(group)
      }
    }
  }
}
