// Bounds the memory used by a node's entries. Dirty entries are tracked until a checkpoint writes them, and their size determines whether
// new writes are admitted. The budget for clean entries is divided among the shards.
import { ChunkPool, type ShardStateOptions } from '@quorate/state-machine'
import type { Storage } from '@quorate/storage'
import { CacheQuotas } from './cache-quotas.ts'
import type { MemorySizes } from './memory-sizes.ts'

/**
 * Copying of incoming slots pauses while the node holds more than this many bytes of dirty entries (64 MiB), or more than half the dirty
 * limit if that is lower.
 *
 * A checkpoint must become due before this threshold is reached. It does, because log growth of a quarter of the dirty limit triggers a
 * checkpoint.
 */
const STAGING_BYTES_MAX = 67_108_864

export class MemoryBudget {
  readonly #storage: Pick<Storage, 'lowOnSpace' | 'sizes'>
  readonly #sizes: MemorySizes
  readonly #byGroup = new Map<number, number>()
  /** Total dirty bytes of all groups. Maintained incrementally because every write checks it. */
  #bytes = 0
  readonly #chunkPool = new ChunkPool()
  readonly quotas: CacheQuotas

  constructor(storage: Pick<Storage, 'lowOnSpace' | 'sizes'>, sizes: MemorySizes) {
    this.#storage = storage
    this.#sizes = sizes
    this.quotas = new CacheQuotas(sizes)
  }

  get bytes(): number {
    return this.#bytes
  }

  /**
   * True if dirty entries exceed their limit: 256 MiB, or less with a small disk or little memory. Apply then waits for a checkpoint to
   * free memory, and new writes are refused as OVERLOADED.
   */
  get isFull(): boolean {
    return this.#bytes > this.#changedBytesMax
  }

  /** True if the entries of incoming slots may be written. Their lower limit reserves capacity for client writes. */
  get mayStage(): boolean {
    return this.admission === 'open' && this.#bytes < Math.min(STAGING_BYTES_MAX, this.#changedBytesMax / 2)
  }

  /** `open` if new writes are admitted, otherwise the reason for refusing them. */
  get admission(): 'open' | 'diskFull' | 'overloaded' {
    if (this.#storage.lowOnSpace) return 'diskFull'
    return this.isFull ? 'overloaded' : 'open'
  }

  get #changedBytesMax(): number {
    return Math.min(this.#storage.sizes.dirtyBytesMax, this.#sizes.changedBytesMax)
  }

  /** Returns the options with which the group's state caches its clean entries. */
  cacheOptions(group: number): Pick<ShardStateOptions, 'hotBytesMax' | 'chunkPool'> {
    return { hotBytesMax: () => this.quotas.of(group), chunkPool: this.#chunkPool }
  }

  /** Frees the memory that was kept for dirty entries, but not needed since the last call. */
  trimSpareChunks(): void {
    this.#chunkPool.forOverlays.trim()
  }

  /** Records the current size of the group's dirty entries. Pass 0 for a removed group. */
  setDirtyBytes(group: number, bytes: number): void {
    this.#bytes += bytes - (this.#byGroup.get(group) ?? 0)
    if (bytes === 0) this.#byGroup.delete(group)
    else this.#byGroup.set(group, bytes)
  }
}
