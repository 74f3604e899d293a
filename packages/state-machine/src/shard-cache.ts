// The background work on a shard's entries in memory, as the host sees it (docs/internals/memory.md).
import { type EntrySize, entrySizes } from './entries/entry-sizes.ts'
import type { HotEntries } from './entries/hot-entries.ts'
import type { InMemoryEntries } from './entries/in-memory-entries.ts'
import type { LoadPage, ShardLoader } from './loading/shard-loader.ts'
import type { Flushes } from './slots/flushes.ts'

/** The work of one `trim`, in bytes copied: about 1 ms. */
const TRIM_WORK = 1_048_576

export class ShardCache {
  readonly #entries: InMemoryEntries
  readonly #hot: HotEntries
  readonly #loader: ShardLoader
  readonly #policy: { readonly bytes: number }
  readonly #flushes: Pick<Flushes, 'hides'>

  constructor(
    entries: InMemoryEntries,
    loader: ShardLoader,
    policy: { readonly bytes: number },
    flushes: Pick<Flushes, 'hides'>,
  ) {
    this.#flushes = flushes
    this.#entries = entries
    this.#hot = entries.hot
    this.#loader = loader
    this.#policy = policy
  }

  /** The memory that counts against `hotBytesMax`: clean entries, the index of cold keys, and what eviction keeps. */
  get bytes(): number {
    return this.#hot.bytes + this.#policy.bytes
  }

  /** True if no read or write needs the store. */
  get holdsAll(): boolean {
    return this.#hot.cold.isEmpty
  }

  /** The number of records in memory, including outdated ones and those of absent keys. */
  get records(): number {
    return this.#entries.tables.reduce((sum, { count }) => sum + count, 0)
  }

  /** Returns true if the key has a record in memory. */
  holds(key: Uint8Array): boolean {
    return this.#entries.has(key, 0, key.length, this.#entries.hash(key))
  }

  /** Lists the entries in memory whose keys have hashes of at least `from` and below `to`. The state must not change meanwhile. */
  entrySizes(from: number, to: number, clock: number): Iterable<EntrySize> {
    return entrySizes(this.#entries, this.#flushes, from, to, clock)
  }

  /** True if `trim` has something to do. Apply also trims, but an idle shard depends on the host. */
  get needsTrim(): boolean {
    return this.#hot.needsTrim
  }

  /** Spends about 1 ms on merging checkpointed changes, dropping entries above the limit, and freeing dead records. */
  trim(): void {
    this.#hot.trim(TRIM_WORK)
  }

  /** True after a restore until all rows have been walked, and again when entries that are only in the store would fit into memory. */
  get needsLoad(): boolean {
    return this.#loader.isDue
  }

  /** Starts the next page of loading. Call only while `needsLoad`, and for one page at a time. */
  beginLoad(): LoadPage {
    return this.#loader.begin()
  }

  /** Returns the memory to the pool. Call when the state is discarded. */
  clear(): void {
    this.#hot.clear()
  }
}
