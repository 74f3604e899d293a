// One replica's state in the write-ahead log: its identity, term and vote, compaction point, and the locations of its entries.
import type { HardState } from '@quorate/raft'
import type { CompactionPoint, ReplicaKey } from './record.ts'
import type { ReplicaRow } from './record-codec.ts'
import type { EntryRun } from './entry-run.ts'

export class ReplicaLog implements ReplicaKey {
  readonly group: number
  readonly incarnation: number
  state: 'live' | 'removed' | 'condemned' = 'live'
  reason: string | null = null
  /** The term never decreases, and a vote never changes within a term (rule 1). */
  hardState: HardState = { currentTerm: 0, votedFor: null }
  configuration: Uint8Array
  compacted: CompactionPoint | null = null
  /** Sorted by index and non-overlapping. Gaps can exist only while recovery is still reading the log. */
  runs: EntryRun[] = []

  constructor(key: ReplicaKey, configuration: Uint8Array) {
    this.group = key.group
    this.incarnation = key.incarnation
    this.configuration = configuration
  }

  get firstIndex(): number {
    return (this.compacted?.index ?? 0) + 1
  }

  get lastIndex(): number {
    return this.runs.at(-1)?.lastIndex ?? this.compacted?.index ?? 0
  }

  get row(): ReplicaRow {
    const { state, reason, configuration, compacted } = this
    return { state, reason, configuration, compacted }
  }

  /** The first index that is missing between the compaction point and the last entry, or null if there is no gap. */
  get gapAt(): number | null {
    let next = this.firstIndex
    for (const run of this.runs) {
      if (run.firstIndex > next) return next
      next = run.lastIndex + 1
    }
    return null
  }

  /** Returns the run that holds `index`. */
  runAt(index: number): EntryRun | null {
    let high = this.runs.length - 1
    // Each run holds at least one entry, which bounds how far back `index` can be. This narrows the search, because most lookups are for
    // recent entries.
    let low = Math.max(0, high - Math.max(0, this.lastIndex - index))
    while (low <= high) {
      const middle = (low + high) >> 1
      const run = this.runs[middle]
      if (run === undefined) return null
      if (index < run.firstIndex) high = middle - 1
      else if (index > run.lastIndex) low = middle + 1
      else return run
    }
    return null
  }

  /** Drops the entries at `index` and above, and returns the runs that were removed entirely (B8, B9). */
  truncateFrom(index: number): EntryRun[] {
    let keep = this.runs.length
    while (keep > 0 && (this.runs[keep - 1]?.firstIndex ?? 0) >= index) keep -= 1
    const dropped = this.runs.splice(keep)
    const last = this.runs.at(-1)
    if (last !== undefined && last.lastIndex >= index) last.lastIndex = index - 1
    return dropped
  }

  /** Drops the entries at `index` and below. */
  truncateTo(index: number): EntryRun[] {
    let dropped = 0
    while (dropped < this.runs.length && (this.runs[dropped]?.lastIndex ?? 0) <= index) dropped += 1
    const first = this.runs[dropped]
    if (first !== undefined && first.firstIndex <= index) first.firstIndex = index + 1
    return this.runs.splice(0, dropped)
  }

  /** Inserts a relocated run in place of the runs that cover the same indexes, and returns the replaced runs. */
  overlay(run: EntryRun): EntryRun[] {
    const inside = (old: EntryRun): boolean =>
      old.firstIndex >= run.firstIndex && old.lastIndex <= run.lastIndex
    const dropped = this.runs.filter(inside)
    const kept = this.runs.filter((old) => !inside(old))
    for (const old of kept) {
      if (old.lastIndex < run.firstIndex || old.firstIndex > run.lastIndex) continue
      // A partial overlap should not occur, because records are relocated whole. If it did, any resulting gap would be detected.
      if (old.firstIndex < run.firstIndex) old.lastIndex = run.firstIndex - 1
      else old.firstIndex = run.lastIndex + 1
    }
    this.runs = [...kept, run].toSorted((a, b) => a.firstIndex - b.firstIndex)
    return dropped
  }

  clear(): EntryRun[] {
    return this.runs.splice(0)
  }
}
