/**
 * Looks up keys in memory, newest source first: the active overlay, the frozen overlay, then the hot entries. A key that is in none of them
 * must be read from the store, unless the index of cold keys proves that it is absent.
 *
 * A read may wait for rows from disk. If a checkpoint finishes or the slot changes its owner meanwhile, the read repeats its lookup. All
 * its keys are evaluated at one moment.
 *
 * A plain `set` is copied straight from the log entry into its record; this fast path must give the same state, answer and hash as the
 * general one. The keys of a log entry are looked up together, so that their misses of the CPU's cache overlap.
 */
import { ChunkPool } from './chunk-pool.ts'
import { entryBytes, type MaybeEntry } from './entry.ts'
import type { EntryTable } from './entry-table.ts'
import { HotEntries, workFor } from './hot-entries.ts'
import { keyHash, type KeySeed } from './key-hash.ts'
import { Overlay } from './overlay.ts'

/** A record and its table. The next lookup overwrites both fields. */
export interface FoundRecord {
  table: EntryTable
  /** 0 if the key is not in memory. Valid until the next put. */
  ref: number
}

export class InMemoryEntries {
  readonly overlay: Overlay
  readonly hot: HotEntries
  readonly #seed: KeySeed
  readonly #found: FoundRecord

  constructor(hotBytesMax: () => number, seed: KeySeed, pool: ChunkPool = new ChunkPool()) {
    this.overlay = new Overlay(pool.forOverlays)
    this.hot = new HotEntries(hotBytesMax, this.overlay, pool)
    this.#seed = seed
    this.#found = { table: this.overlay.active, ref: 0 }
  }

  /** All tables, oldest first. */
  get tables(): readonly EntryTable[] {
    const { active, frozen } = this.overlay
    return frozen === null ? [...this.hot.tables, active] : [...this.hot.tables, frozen, active]
  }

  /** Returns a key's hash, which is valid for all tables. Callers compute it once per command. */
  hash(bytes: Uint8Array, at = 0, length: number = bytes.length): number {
    return keyHash(this.#seed, bytes, at, length)
  }

  /** Finds the newest record of a key. Allocates nothing: the result is the same object every time. */
  locate(bytes: Uint8Array, at: number, length: number, hash: number): FoundRecord {
    const found = this.#locateDirty(bytes, at, length, hash)
    const { tables } = this.hot
    for (let number = tables.length - 1; found.ref === 0 && number >= 0; number--) {
      found.table = tables[number] ?? found.table
      found.ref = found.table.find(bytes, at, length, hash)
    }
    return found
  }

  /** Returns false if a key with this hash is certainly absent, provided that it has no record in memory. */
  mayBeCold(hash: number): boolean {
    return this.hot.cold.mayInclude(hash)
  }

  /** Caches what the store holds for a key, unless the key has got a record meanwhile. The row must be current (rule 27). */
  cacheRow(key: Uint8Array, hash: number, row: MaybeEntry): void {
    if (this.has(key, 0, key.length, hash)) return
    if (row !== null) this.hot.cold.remove(key, 0, key.length, hash, entryBytes(key, row))
    this.hot.insert(key, hash, row)
    this.hot.trim(workFor(key.length + (row?.value.length ?? 0)))
  }

  /** Must be called before an existing entry of `size` bytes is replaced in the overlay, because its key may be cold. */
  beforeReplace(bytes: Uint8Array, at: number, length: number, hash: number, size: number): void {
    const { cold } = this.hot
    if (cold.count > 0 && !this.has(bytes, at, length, hash)) cold.remove(bytes, at, length, hash, size)
  }

  /** Returns true if the key has a record in memory, even one that marks it as absent. */
  has(bytes: Uint8Array, at: number, length: number, hash: number): boolean {
    const { ref } = this.locate(bytes, at, length, hash)
    this.clearLastResult()
    return ref !== 0
  }

  /** Forgets the last result, so that its table can be freed. */
  clearLastResult(): void {
    this.#found.table = this.overlay.active
    this.#found.ref = 0
  }

  /** Returns a copy of the entry; undefined if the key has no record in memory. */
  find(key: Uint8Array, hash: number): MaybeEntry | undefined {
    return this.#copyOf(this.locate(key, 0, key.length, hash))
  }

  /** Returns a copy of the entry if it is newer than the last released checkpoint; otherwise undefined. */
  findDirty(key: Uint8Array, hash: number): MaybeEntry | undefined {
    return this.#copyOf(this.#locateDirty(key, 0, key.length, hash))
  }

  isDirty(key: Uint8Array, hash: number): boolean {
    const { ref } = this.#locateDirty(key, 0, key.length, hash)
    this.clearLastResult()
    return ref !== 0
  }

  #copyOf({ table, ref }: FoundRecord): MaybeEntry | undefined {
    this.clearLastResult()
    return ref === 0 ? undefined : table.known(ref)
  }

  #locateDirty(bytes: Uint8Array, at: number, length: number, hash: number): FoundRecord {
    const found = this.#found
    const { active, frozen } = this.overlay
    found.table = active
    found.ref = active.find(bytes, at, length, hash)
    if (found.ref !== 0 || frozen === null) return found
    found.table = frozen
    found.ref = frozen.find(bytes, at, length, hash)
    return found
  }
}
