// A run: the part of one record of entries that its group's log still holds.
import type { LogEntry } from './record.ts'

/** The place of a record in the log. */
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
  /** The record's entries while they are in memory. The run may be a part of them. */
  entries: readonly LogEntry[] | null
  /** True while the run is queued to be written again into the current segment. */
  moving: boolean
  /** What recovery reports of the entries; null afterwards. */
  metadata: EntryMetadata | null
  /** The neighbours in the tail cache, for that cache alone. */
  older: EntryRun | null
  newer: EntryRun | null
}

/** One value per entry of a record, in their order. */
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

/** Copies what recovery reports later, as the entries themselves are views of a whole segment. */
export function metadataOf(entries: readonly LogEntry[]): EntryMetadata {
  return {
    firstIndex: entries[0]?.index ?? 0,
    terms: entries.map((entry) => entry.term),
    stamps: entries.map((entry) => entry.stamp),
    configurations: entries.filter((entry) => entry.type === 'configuration').map(copyEntry),
  }
}

/** Returns the entry with bytes of its own. */
export function copyEntry({ index, term, type, stamp, payload }: LogEntry): LogEntry {
  return { index, term, type, stamp, payload: Uint8Array.from(payload) }
}
