// Reclaims the space of deleted entries (docs/internals/storage.md, "Disk space and errors"). LevelDB keeps them in its files until new
// writes trigger a compaction, but a flushed cache may get few writes, and a node with a full disk refuses them.
//
// After a checkpoint, the node therefore lets the store collect its value files and merge the tables of dropped replicas. It merges a hosted
// shard's tables in two cases. In the first, LevelDB has lost over half of the shard's bytes, to deletions or to value files, and the tables
// exceed twice the rest. In the second, space is low and over 1/16 of the shard's files is deleted; the scrubber then closes its view.
//
// Views would hold the old tables, so each step waits for the open views. If one stays open for a second, as a snapshot's does, merging
// resumes after a later checkpoint.
import { asError } from '@quorate/runtime'
import type { CollectionGoal, Storage } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import type { Replica } from '../group/replica.ts'

export interface SpaceReclaimerDeps extends Pick<NodeContext, 'halt'> {
  readonly storage: Pick<Storage, 'lowOnSpace' | 'freeBytes' | 'sizes' | 'store'>
  readonly replicas: {
    get(group: number): { readonly replica: Pick<Replica, 'quarantine'> } | undefined
    /** Returns each local shard with the size of its entries in bytes. */
    storedByShard(): Iterable<{ readonly group: number; readonly bytes: number }>
  }
}

/** On a full disk, a shard's files are rewritten once this fraction of their data is deleted. */
const DELETED_RATIO_MIN = 1 / 16
/**
 * Once this fraction of the reserve is used, the shards together may keep only the same fraction of the free space in deleted rows. A
 * sixteenth of a large shard is more than the whole reserve.
 */
const RESERVE_FRACTION = 1 / 4
/** A shard that has lost more than this fraction of its entries since the last checkpoint is still being emptied. */
const SHRINKING_RATIO = 1 / 16
/** While there is space, the node rewrites files only if that frees at least 16 MiB in all. */
const RECLAIMED_BYTES_MIN = 16_777_216

/** The bytes in value files are an estimate, so at least this fraction of a shard's entries counts as being in LevelDB. */
const IN_TABLES_FRACTION_MIN = 1 / 16

/** The size that a shard's entries had in LevelDB. */
interface ShardSizes {
  /** At the previous checkpoint. */
  readonly lastBytes: number
  /** The largest size since the shard's files were last rewritten. */
  peakBytes: number
}

export class SpaceReclaimer {
  readonly #deps: SpaceReclaimerDeps
  #sizes = new Map<number, ShardSizes>()
  #isBusy = false
  /** True if a checkpoint, which may contain deletions, was written since the last pass began. */
  #isDue = false
  /** True if space was low when the last pass began. */
  #wasLow = false
  #isClosed = false
  /** The callers of `reclaim` that wait for the next pass. */
  readonly #waiting: ((isComplete: boolean) => void)[] = []

  constructor(deps: SpaceReclaimerDeps) {
    this.#deps = deps
  }

  /** Called after each checkpoint, because checkpoints write deletions to the store's files. */
  maybeReclaim(): void {
    this.#isDue = true
    if (this.#isBusy) return
    this.#isBusy = true
    void this.#run()
  }

  /** Resolves after a pass that began after this call. Resolves with false if that pass left a shard out, for example for an open view. */
  reclaim(): Promise<boolean> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve)
      this.maybeReclaim()
    })
  }

  /** Stops reclaiming after the current shard. */
  close(): void {
    this.#isClosed = true
  }

  async #run(): Promise<void> {
    // Only a full disk is worth a second pass at once. `#shrunkShards` needs time between its calls to see whether a shard still shrinks.
    do {
      this.#isDue = false
      const waiting = this.#waiting.splice(0)
      // Errors can be ignored, because the next checkpoint reports a failed store.
      const isComplete = await this.#pass().catch(() => false)
      for (const resolve of waiting) resolve(isComplete)
    } while (this.#waiting.length > 0 || (this.#isDue && this.#wasLow))
    this.#isBusy = false
  }

  async #pass(): Promise<boolean> {
    const { storage } = this.#deps
    this.#wasLow = storage.lowOnSpace
    if (this.#wasLow) return this.#reclaimAll()
    await this.#collectValues({ spareBytes: storage.freeBytes() - storage.sizes.lowBytes })
    if (await this.#haltOnFailure(() => storage.store.mergeDropped())) await this.#reclaimShrunk()
    return true
  }

  #collectValues(goal: Omit<CollectionGoal, 'storedBytes'>): Promise<boolean> {
    const { storage, replicas } = this.#deps
    const storedBytes = [...replicas.storedByShard()].reduce((sum, { bytes }) => sum + bytes, 0)
    return this.#haltOnFailure(() =>
      storage.store.collectValues({ ...goal, storedBytes }, ({ group, message }) =>
        replicas.get(group)?.replica.quarantine(message),
      ),
    )
  }

  /** Runs a step that writes, because a failed write halts the node at once (rule 11). */
  async #haltOnFailure(step: () => Promise<boolean>): Promise<boolean> {
    try {
      return await step()
    } catch (error) {
      if (!this.#isClosed) this.#deps.halt(asError(error))
      throw error
    }
  }

  /** Processes every shard, even after some space is free. Otherwise writes would soon fill that space and be refused again. */
  async #reclaimAll(): Promise<boolean> {
    const { storage, replicas } = this.#deps
    const { lowBytes } = storage.sizes
    const isUrgent = storage.freeBytes() < lowBytes * (1 - RESERVE_FRACTION)
    const garbageBytesMax = isUrgent ? storage.freeBytes() * RESERVE_FRACTION : Infinity
    const shareBytes = garbageBytesMax / [...replicas.storedByShard()].length
    const isCollected = await this.#collectValues({ garbageBytesMax })
    if (!(await this.#haltOnFailure(() => storage.store.mergeDropped()))) return false
    for (const { group, bytes } of replicas.storedByShard()) {
      if (this.#isClosed) return false
      const inFiles = (await storage.store.fileBytes(group)) + storage.store.valueFileBytes(group)
      const isWasteful = inFiles - bytes > Math.min(inFiles * DELETED_RATIO_MIN, shareBytes)
      if (isWasteful && !(await storage.store.mergeFiles(group))) return false
    }
    return isCollected
  }

  async #reclaimShrunk(): Promise<void> {
    const { store } = this.#deps.storage
    const wasteful: { readonly group: number; readonly sizes: ShardSizes }[] = []
    let wastedBytes = 0
    for (const [group, sizes] of await this.#shrunkShards()) {
      const inFiles = await store.fileBytes(group)
      if (inFiles > 2 * sizes.lastBytes) {
        wasteful.push({ group, sizes })
        wastedBytes += inFiles - sizes.lastBytes
      } else sizes.peakBytes = sizes.lastBytes
    }
    if (wastedBytes < RECLAIMED_BYTES_MIN) return
    for (const { group, sizes } of wasteful) {
      if (this.#isClosed || !(await store.mergeFiles(group))) return
      sizes.peakBytes = sizes.lastBytes
    }
  }

  /**
   * Returns the shards that have lost over half of their bytes in LevelDB and have stopped shrinking. The size of the files cannot decide this.
   * Under churn they also grow to twice the entries, but then LevelDB's own compactions free that space at a lower cost.
   */
  async #shrunkShards(): Promise<Map<number, ShardSizes>> {
    const { storage, replicas } = this.#deps
    const before = this.#sizes
    const shrunk = new Map<number, ShardSizes>()
    this.#sizes = new Map()
    for (const { group, bytes: stored } of replicas.storedByShard()) {
      const bytes = Math.max(stored - storage.store.valueFileBytes(group), stored * IN_TABLES_FRACTION_MIN)
      const known = before.get(group)
      // After a start, only the files show how large the shard has been.
      const peakBytes = Math.max(bytes, known?.peakBytes ?? (await storage.store.fileBytes(group)) / 2)
      const sizes = { lastBytes: bytes, peakBytes }
      this.#sizes.set(group, sizes)
      const isSteady = known !== undefined && bytes >= known.lastBytes * (1 - SHRINKING_RATIO)
      if (isSteady && 2 * bytes < peakBytes) shrunk.set(group, sizes)
    }
    return shrunk
  }
}
