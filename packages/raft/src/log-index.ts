// The core's metadata about the log: runs of entries with the same term, entry sizes, configurations and the compaction point (dissertation
// 3.5, 5.1).
import type { Configuration } from './configuration.ts'
import type { EntryMeta } from './entry.ts'
import { violated } from './invariant.ts'
import { APPEND_ENTRIES_MAX, RECOVERED_ENTRY_BYTES } from './limits.ts'
import { assertWellFormed, emptyConfiguration } from './membership.ts'
import type { Recovered } from './recovered.ts'

interface TermRun {
  readonly firstIndex: number
  readonly term: number
}

export interface IndexedConfiguration {
  readonly index: number
  readonly configuration: Configuration
}

export interface LogImage {
  readonly compacted: { readonly index: number; readonly term: number }
  readonly terms: readonly TermRun[]
  readonly lastIndex: number
  readonly configurations: readonly IndexedConfiguration[]
  readonly sizes: readonly number[]
  readonly sizesFirst: number
}

/** The sizes of compacted entries are discarded in batches of at least this many, to avoid copying the array at every compaction. */
const SIZES_TRIM_MIN = 4_096

export class LogIndex {
  /** The index and term of the last compacted entry. */
  #compactedIndex: number
  #compactedTerm: number
  #lastIndex: number
  /** Runs of entries with the same term, in ascending order, covering compactedIndex + 1 .. lastIndex. */
  #runs: TermRun[]
  /** The sizes of the entries from `#sizesFirst` on. Older entries were recovered from disk, so their sizes are unknown. */
  #sizes: number[] = []
  #sizesFirst: number
  /** Sorted by index. The list is never empty, because it starts with the configuration in effect at `#compactedIndex`. */
  #configurations: IndexedConfiguration[]

  constructor(recovered: Pick<Recovered, 'compacted' | 'terms' | 'lastIndex' | 'configurations'>) {
    this.#compactedIndex = recovered.compacted.index
    this.#compactedTerm = recovered.compacted.term
    this.#lastIndex = recovered.lastIndex
    this.#runs = recovered.terms.map(({ firstIndex, term }) => ({ firstIndex, term }))
    this.#sizesFirst = recovered.lastIndex + 1
    this.#configurations =
      recovered.configurations.length === 0
        ? [{ index: 0, configuration: emptyConfiguration }]
        : recovered.configurations.map(({ index, configuration }) => ({ index, configuration }))
    this.#assertRecovered()
  }

  static of(image: LogImage): LogIndex {
    const log = new LogIndex(image)
    log.#sizes = [...image.sizes]
    log.#sizesFirst = image.sizesFirst
    return log
  }

  image(): LogImage {
    return {
      compacted: { index: this.#compactedIndex, term: this.#compactedTerm },
      terms: [...this.#runs],
      lastIndex: this.#lastIndex,
      configurations: [...this.#configurations],
      sizes: [...this.#sizes],
      sizesFirst: this.#sizesFirst,
    }
  }

  get compactedIndex(): number {
    return this.#compactedIndex
  }

  get lastIndex(): number {
    return this.#lastIndex
  }

  get lastTerm(): number {
    return this.#runs.at(-1)?.term ?? this.#compactedTerm
  }

  /** The newest configuration in the log, committed or not (dissertation 4.1). */
  get configuration(): Configuration {
    return this.#newest().configuration
  }

  get configurationIndex(): number {
    return this.#newest().index
  }

  /** Returns the term of the entry at `index`, which may be the last compacted entry. Returns null outside the log. */
  termAt(index: number): number | null {
    if (index === this.#compactedIndex) return this.#compactedTerm
    if (index < this.#compactedIndex || index > this.#lastIndex) return null
    return this.#runs[this.#runAt(index)]?.term ?? null
  }

  /** Returns the largest index at or below `index` whose term is at most `term`. The result is never below the compacted index. */
  lastIndexWithTermAtMost(index: number, term: number): number {
    let candidate = Math.min(index, this.#lastIndex)
    let run = this.#runAt(candidate)
    while (candidate > this.#compactedIndex) {
      const { firstIndex, term: runTerm } = this.#runs[run] ?? violated('LOG_SHAPE', `no run at ${candidate}`)
      if (runTerm <= term) return candidate
      candidate = firstIndex - 1
      run--
    }
    return this.#compactedIndex
  }

  /** True if a configuration entry lies in (after, upTo]. */
  hasConfigurationIn(after: number, upTo: number): boolean {
    return this.#configurations.some(({ index }) => index > after && index <= upTo)
  }

  /** Returns the configuration in effect at `index`, with the index of its entry. `index` must not be compacted. */
  configurationAt(index: number): IndexedConfiguration {
    const placed = this.#configurations.findLast((one) => one.index <= index) ?? this.#configurations[0]
    return placed ?? violated('LOG_SHAPE', 'no configuration left')
  }

  /** Returns the configuration in effect at `index`, and all later configurations. */
  configurationsFrom(index: number): readonly Configuration[] {
    const inForce = this.#configurations.findLastIndex((placed) => placed.index <= index)
    return this.#configurations.slice(Math.max(inForce, 0)).map(({ configuration }) => configuration)
  }

  /** Returns the payload bytes of the entries in (after, upTo]. */
  bytesBetween(after: number, upTo: number): number {
    let bytes = 0
    for (let index = after + 1; index <= upTo; index++) bytes += this.#sizeAt(index)
    return bytes
  }

  /** Returns as many entries from `first` on as fit in `bytesMax`. The first entry is included regardless of its size. */
  entriesFrom(first: number, bytesMax: number): EntryMeta[] {
    const entries: EntryMeta[] = []
    if (first > this.#lastIndex) return entries
    let run = this.#runAt(first)
    let bytes = 0
    const end = Math.min(this.#lastIndex, first + APPEND_ENTRIES_MAX - 1)
    for (let index = first; index <= end; index++) {
      const size = this.#sizeAt(index)
      bytes += size
      if (bytes > bytesMax && index > first) break
      if (this.#runs[run + 1]?.firstIndex === index) run++
      entries.push(this.#entry(index, this.#runs[run]?.term ?? 0, size))
    }
    return entries
  }

  append(entry: EntryMeta): void {
    if (entry.index !== this.#lastIndex + 1 || entry.term < this.lastTerm) {
      violated('LOG_SHAPE', `entry ${entry.index}/${entry.term} behind ${this.#lastIndex}/${this.lastTerm}`)
    }
    if (entry.configuration !== undefined) assertWellFormed(entry.configuration)
    if (this.#runs.length === 0 || entry.term > this.lastTerm) {
      this.#runs.push({ firstIndex: entry.index, term: entry.term })
    }
    this.#lastIndex = entry.index
    this.#sizes.push(entry.bytes)
    if (entry.configuration !== undefined) {
      this.#configurations.push({ index: entry.index, configuration: entry.configuration })
    }
  }

  /** Drops `index` and everything above it, configurations included. */
  truncateFrom(index: number): void {
    if (index <= this.#compactedIndex) {
      violated('LOG_SHAPE', `truncation at ${index}, compacted up to ${this.#compactedIndex}`)
    }
    while ((this.#runs.at(-1)?.firstIndex ?? 0) >= index) this.#runs.pop()
    while (this.#newest().index >= index) this.#configurations.pop()
    if (index < this.#sizesFirst) this.#sizesFirst = index
    this.#sizes.length = Math.min(this.#sizes.length, index - this.#sizesFirst)
    this.#lastIndex = index - 1
  }

  /** Discards the entries up to and including `index`, which must be in the log. */
  compact(index: number): void {
    const term = this.termAt(index) ?? violated('LOG_SHAPE', `compaction at ${index} outside the log`)
    const run = this.#runAt(index)
    this.#runs =
      index === this.#lastIndex ? [] : [{ firstIndex: index + 1, term }, ...this.#runs.slice(run + 1)]
    // If the next entry starts a new run, the shortened run is empty and must be dropped.
    if (this.#runs[1]?.firstIndex === index + 1) this.#runs.shift()
    this.#compactedIndex = index
    this.#compactedTerm = term
    while ((this.#configurations[1]?.index ?? Infinity) <= index) this.#configurations.shift()
    this.#trimSizes()
  }

  /** Replaces the whole log with a snapshot. The snapshot's configuration overrides any configuration in the discarded log (C2). */
  reset(index: number, term: number, configuration: Configuration, configurationIndex: number): void {
    assertWellFormed(configuration)
    this.#compactedIndex = index
    this.#compactedTerm = term
    this.#lastIndex = index
    this.#runs = []
    this.#sizes = []
    this.#sizesFirst = index + 1
    this.#configurations = [{ index: configurationIndex, configuration }]
  }

  #newest(): IndexedConfiguration {
    return this.#configurations.at(-1) ?? violated('LOG_SHAPE', 'no configuration left')
  }

  #entry(index: number, term: number, bytes: number): EntryMeta {
    // Fast path: almost all requested entries come after the newest configuration entry.
    if (index > this.#newest().index) return { index, term, bytes }
    const placed = this.#configurations.find((candidate) => candidate.index === index)
    return placed === undefined
      ? { index, term, bytes }
      : { index, term, bytes, configuration: placed.configuration }
  }

  #sizeAt(index: number): number {
    return this.#sizes[index - this.#sizesFirst] ?? RECOVERED_ENTRY_BYTES
  }

  /** Returns the position of the run that holds `index`. */
  #runAt(index: number): number {
    let low = 0
    let high = this.#runs.length - 1
    // Fast path: almost all lookups are for the newest run.
    if (index >= (this.#runs[high]?.firstIndex ?? Infinity)) return high
    while (low < high) {
      const middle = Math.ceil((low + high) / 2)
      if ((this.#runs[middle]?.firstIndex ?? Infinity) <= index) low = middle
      else high = middle - 1
    }
    return low
  }

  #trimSizes(): void {
    const obsolete = this.#compactedIndex + 1 - this.#sizesFirst
    if (obsolete < SIZES_TRIM_MIN && obsolete < this.#sizes.length) return
    if (obsolete <= 0) return
    this.#sizes = this.#sizes.slice(obsolete)
    this.#sizesFirst += obsolete
  }

  #assertRecovered(): void {
    let previous: TermRun = { firstIndex: this.#compactedIndex, term: this.#compactedTerm }
    for (const [position, run] of this.#runs.entries()) {
      const starts =
        position === 0 ? run.firstIndex === this.#compactedIndex + 1 : run.firstIndex > previous.firstIndex
      if (!starts || run.term < previous.term || run.firstIndex > this.#lastIndex) {
        violated('LOG_SHAPE', `recovered run ${run.firstIndex}/${run.term} does not fit`)
      }
      previous = run
    }
    if (this.#runs.length === 0 && this.#lastIndex !== this.#compactedIndex) {
      violated('LOG_SHAPE', `no terms for ${this.#compactedIndex + 1}..${this.#lastIndex}`)
    }
    for (const { configuration } of this.#configurations) assertWellFormed(configuration)
  }
}
