// Synchronous reads of the applied state for programs, whose keys are not known in advance (docs/internals/programs.md, "Rows on disk").
import { asKeyMap, type ProgramEntry, slotOf, UNHASHED_LENGTH, type Value } from '@quorate/protocol'
import { assert } from '../assert.ts'
import { decodeEntryRow, entryValue, type MaybeEntry } from '../entries/entry.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import { keyName } from '../entries/key-name.ts'
import type { S3Fifo } from '../eviction/s3-fifo.ts'
import type { RowKey } from '../replicated-state.ts'
import { rowKind } from '../rows/row-kind.ts'
import type { AccessListener, AccessKind } from '../reads/read-state.ts'
import type { ShardCounts } from '../shard-counts.ts'
import type { Flushes } from '../slots/flushes.ts'

interface ListedAccess {
  readonly key: Uint8Array
  readonly access: AccessKind
  readonly previous: ListedAccess | null
}

interface Progress {
  readonly onAccess: AccessListener | null
  readonly appliedIndex: number
  /** The number of finished checkpoints. */
  readonly releases: number
  readonly isPartlyApplied: boolean
  readonly counts: ShardCounts
  readonly flushes: Pick<Flushes, 'hides'>
}

export class ProgramRows {
  /** The size of the rows that were fetched. */
  fetchedBytes = 0
  readonly #state: Progress
  readonly #known: InMemoryEntries
  readonly #policy: S3Fifo
  readonly #appliedIndex: number
  readonly #releases: number
  /** Fetched entries by key name. They are kept here because the cache of clean entries may drop them before the program runs again. */
  #fetched = new Map<string, MaybeEntry>()

  constructor(state: Progress, known: InMemoryEntries, policy: S3Fifo) {
    this.#policy = policy
    this.#state = state
    this.#known = known
    this.#appliedIndex = state.appliedIndex
    this.#releases = state.releases
  }

  /**
   * False once a fetched row may be outdated (rule 27). That takes both a log entry that changes the key, and a checkpoint that removes the
   * change from memory.
   */
  get isCurrent(): boolean {
    return this.#state.appliedIndex === this.#appliedIndex || this.#state.releases === this.#releases
  }

  /**
   * Returns the entry, even if it has expired, null if it is missing or flushed, or undefined if its row must be fetched. If `touches`, a hit protects the entry from
   * eviction. A view is valid only until the caller yields.
   */
  read(
    key: Uint8Array,
    name: string | null,
    touches = true,
    take: 'copy' | 'view' = 'copy',
  ): ProgramEntry | null | undefined {
    assert(this.isCurrent && !this.#state.isPartlyApplied, 'a program reads outdated rows')
    const known = this.#known
    const hash = known.hash(key)
    const { table, ref } = known.locate(key, 0, key.length, hash)
    known.clearLastResult()
    if (ref !== 0 && touches) table.records.setVisited(ref, true)
    if (ref !== 0 && table.records.isAbsent(ref)) return null
    const entry =
      ref !== 0 ? table.view(ref) : known.mayBeCold(hash) ? this.#fetched.get(name ?? keyName(key)) : null
    if (entry === null || entry === undefined) return entry
    if (this.#state.flushes.hides(key, entry)) return null
    if (touches) this.#policy.used(hash)
    const value = entryValue(entry)
    return {
      // The table may move its records while a script is suspended, so the program gets a copy.
      value:
        take === 'copy' && ref !== 0 && value.type === 'bytes'
          ? { type: 'bytes', bytes: Buffer.from(value.bytes) }
          : value,
      version: entry.version,
      expiresAt: entry.deadline,
      pinned: entry.pinned,
      entryClass: entry.entryClass,
    }
  }

  /** Like `read`, but does not count as a use. The value is valid only until the state changes. */
  peek(key: Uint8Array): ProgramEntry | null | undefined {
    return this.read(key, null, false, 'view')
  }

  /** Returns true if the key was fetched and has no row. */
  isAbsent(name: string): boolean {
    return this.#fetched.get(name) === null
  }

  /** Returns the value that was fetched for the key, or null. It may be outdated, so it serves only as a hint of what to fetch next. */
  fetchedValue(name: string): Value | null {
    const entry = this.#fetched.get(name) ?? null
    return entry === null ? null : entryValue(entry)
  }

  /**
   * Returns true if the key has no record in memory, and may have a row. Only such a key may be fetched, because the row of a changed key
   * can be outdated before `isCurrent` notices.
   */
  needsFetch(key: Uint8Array): boolean {
    const hash = this.#known.hash(key)
    return this.#known.mayBeCold(hash) && !this.#known.has(key, 0, key.length, hash)
  }

  rowKeys(keys: readonly Uint8Array[]): RowKey[] {
    return keys.map((key) => ({ kind: rowKind.entry, slot: slotOf(key), key }))
  }

  /** Adds the store's rows for `keys`. Throws `BadStateError` on an invalid row. */
  complete(keys: readonly Uint8Array[], rows: readonly (Uint8Array | undefined)[]): void {
    if (!this.isCurrent) return
    for (const [at, key] of keys.entries()) {
      const hash = this.#known.hash(key)
      if (this.#known.isDirty(key, hash)) continue
      const row = rows[at]
      const entry = row === undefined ? null : decodeEntryRow(key, row)
      this.fetchedBytes += row?.length ?? 0
      if (key.length >= UNHASHED_LENGTH) this.#fetched = asKeyMap(this.#fetched)
      this.#fetched.set(keyName(key), entry)
      this.#known.cacheRow(key, hash, entry)
    }
  }

  /** True if a listener wants the keys that programs pass to `count`. */
  get listsKeys(): boolean {
    return this.#state.onAccess !== null
  }

  /** Adds the lookups of a program to the shard's counters. Call it once, when the program can no longer be repeated. */
  count({
    hits,
    misses,
    lastAccess = null,
  }: Pick<ShardCounts, 'hits' | 'misses'> & { readonly lastAccess?: ListedAccess | null }): void {
    this.#state.counts.hits += hits
    this.#state.counts.misses += misses
    for (let one = lastAccess; one !== null; one = one.previous) this.#state.onAccess?.(one.key, one.access)
  }
}
