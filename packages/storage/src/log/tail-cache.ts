// A size-limited in-memory cache of the newest log entries of all groups.
import { ENTRY_COST_BYTES } from './limits.ts'
import type { EntryRun } from './entry-run.ts'

/** The runs whose entries are in memory, oldest first. The list is intrusive, so a dropped run is unlinked in constant time. */
export class TailCache {
  readonly #bytesMax: number
  #oldest: EntryRun | null = null
  #newest: EntryRun | null = null
  #count = 0
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#bytes
  }

  get runs(): number {
    return this.#count
  }

  /** Adds a run whose entries are in memory. */
  add(run: EntryRun): void {
    this.#bytes += memoryBytes(run)
    run.older = this.#newest
    if (run.older === null) this.#oldest = run
    else run.older.newer = run
    this.#newest = run
    this.#count += 1
    this.trim()
  }

  /** Removes a run from the cache and releases its entries. */
  drop(run: EntryRun): void {
    if (run.entries === null) return
    this.#unlink(run)
    this.#bytes -= memoryBytes(run)
    run.entries = null
  }

  /**
   * Evicts the oldest runs until the cache is within its limit. Unwritten runs are never evicted, because the cache holds their only copy.
   */
  trim(): void {
    while (this.#bytes > this.#bytesMax && this.#oldest !== null && this.#oldest.location !== null)
      this.drop(this.#oldest)
  }

  #unlink(run: EntryRun): void {
    const { older, newer } = run
    if (older === null) this.#oldest = newer
    else older.newer = newer
    if (newer === null) this.#newest = older
    else newer.older = older
    run.older = null
    run.newer = null
    this.#count -= 1
  }
}

/** The lengths suffice, because `retainedPayload` keeps payloads apart from other bytes (docs/internals/memory.md, "Slabs"). */
function memoryBytes(run: EntryRun): number {
  let bytes = 0
  for (const entry of run.entries ?? []) bytes += ENTRY_COST_BYTES + entry.payload.byteLength
  return bytes
}
