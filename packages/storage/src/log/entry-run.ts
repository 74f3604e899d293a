// An entry run is the range of entries in one log record that is still part of the group's Raft log.
import type { LogEntry } from './record.ts'

/** The location of a record on disk. */
export interface RecordLocation {
  readonly segment: number
  readonly offset: number
  readonly bytes: number
}

export interface EntryRun {
  firstIndex: number
  lastIndex: number
  /** Null until the record is written; until then its entries are in memory. */
  location: RecordLocation | null
  /** All entries of the record, while they are cached in memory. The run may cover only some of them. */
  entries: readonly LogEntry[] | null
  /** True while the run is queued for relocation to the current segment. */
  moving: boolean
  /** The entry metadata collected during recovery. Null once recovery has reported it. */
  metadata: EntryMetadata | null
  /** The links of the tail cache's list. Only the tail cache uses them. */
  older: EntryRun | null
  newer: EntryRun | null
}

/** Metadata about a record's entries. `terms` and `stamps` have one element per entry, in log order. */
export interface EntryMetadata {
  readonly firstIndex: number
  readonly terms: readonly number[]
  readonly stamps: readonly number[]
  readonly configurations: readonly LogEntry[]
}

export function createRun(entries: readonly LogEntry[], location: RecordLocation | null): EntryRun {
  const firstIndex = entries[0]?.index ?? 0
  return {
    firstIndex,
    lastIndex: firstIndex + entries.length - 1,
    location,
    entries: location === null ? entries : null,
    moving: false,
    metadata: null,
    older: null,
    newer: null,
  }
}

/** Copies the metadata that recovery reports later, because the entries themselves are views of the segment's read buffer. */
export function metadataOf(entries: readonly LogEntry[]): EntryMetadata {
  return {
    firstIndex: entries[0]?.index ?? 0,
    terms: entries.map((entry) => entry.term),
    stamps: entries.map((entry) => entry.stamp),
    configurations: entries.filter((entry) => entry.type === 'configuration').map(copyEntry),
  }
}

/** Returns a copy of the entry that owns its payload. */
export function copyEntry({ index, term, type, stamp, payload }: LogEntry): LogEntry {
  return { index, term, type, stamp, payload: Uint8Array.from(payload) }
}
