// Bounds the memory of a node's entries. Changed ones are counted until a checkpoint has written them, and tell whether new writes are let
// in. The shards share what there is for all others.
import type { Storage } from '@quorate/storage'
import type { MemorySizes } from './memory-sizes.ts'

/**
 * 64 MiB: changed entries of the node, of all groups, beyond which nothing is staged. Where there is little memory it is half of the limit: a
 * quarter of that in the log makes a checkpoint due, which has to come first.
 */
const STAGING_BYTES_MAX = 67_108_864

export class MemoryBudget {
  readonly #storage: Pick<Storage, 'lowOnSpace' | 'sizes'>
  readonly #sizes: MemorySizes
  readonly #byGroup = new Map<number, number>()
  /** Sum over all groups, kept up to date because every write asks for it. */
  #bytes = 0
  #shards = 1

  constructor(storage: Pick<Storage, 'lowOnSpace' | 'sizes'>, sizes: MemorySizes) {
    this.#storage = storage
    this.#sizes = sizes
  }

  get bytes(): number {
    return this.#bytes
  }

  /**
   * True if changed entries have reached their limit, 256 MiB or less on a small disk or in little memory. Apply then waits until a checkpoint has
   * released some, and new writes are refused as OVERLOADED.
   */
  get isFull(): boolean {
    return this.#bytes > this.#changedBytesMax
  }

  /** True if entries of slots that come may be written. They leave room for those of clients. */
  get mayStage(): boolean {
    return this.admission === 'open' && this.#bytes < Math.min(STAGING_BYTES_MAX, this.#changedBytesMax / 2)
  }

  /** Whether new writes are let in, or why not. */
  get admission(): 'open' | 'diskFull' | 'overloaded' {
    if (this.#storage.lowOnSpace) return 'diskFull'
    return this.isFull ? 'overloaded' : 'open'
  }

  get #changedBytesMax(): number {
    return Math.min(this.#storage.sizes.dirtyBytesMax, this.#sizes.changedBytesMax)
  }

  /** Most bytes of unchanged entries in each shard here. */
  readonly shardEntryBytes = (): number =>
    Math.min(this.#sizes.shardEntryBytesMax, Math.floor(this.#sizes.entryBytesMax / this.#shards))

  /** Shares the memory for unchanged entries among so many shards. Returns true if that leaves less to each. */
  divideAmong(shards: number): boolean {
    const before = this.shardEntryBytes()
    this.#shards = Math.max(1, shards)
    return this.shardEntryBytes() < before
  }

  /** Notes that the group's changed entries now take `bytes`; 0 for a group that is gone. */
  setDirtyBytes(group: number, bytes: number): void {
    this.#bytes += bytes - (this.#byGroup.get(group) ?? 0)
    if (bytes === 0) this.#byGroup.delete(group)
    else this.#byGroup.set(group, bytes)
  }
}
