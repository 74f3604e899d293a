// Replays the log. Intact records are applied, corruption in synced records is reported as damage, and a torn tail is dropped.
import type { BatchHeader, LogIdentity, LocatedRecord } from './batch.ts'
import { BLOCK_BYTES } from './limits.ts'
import { offsetOf, positionOf, segmentOf } from './position.ts'
import type { LogRecord, ReplicaKey } from './record.ts'
import type { InternalRecord, StoredRecord } from './record-codec.ts'
import type { ReplicaTable } from './replica-table.ts'
import { copyEntry, type EntryRun } from './entry-run.ts'
import { segmentName } from './segment-files.ts'
import { SegmentReader } from './segment-reader.ts'
import type { SegmentPreamble } from './segment-preamble.ts'
import type { SegmentChain, SegmentLink, LogScan } from './scan-log.ts'

/** A record past the last position known to be synced. It is rewritten before the node sends any message. */
export interface TailRecord {
  readonly record: LogRecord | (InternalRecord & { readonly kind: 'moved' })
  readonly run: EntryRun | null
}

export interface ReplayResult {
  readonly tail: readonly TailRecord[]
  /** The replicas that have lost synced records, each with a reason. */
  readonly quarantined: readonly { readonly key: ReplicaKey; readonly reason: string }[]
  /** True if an earlier start has recorded damage to the whole log. */
  readonly wasDamaged: boolean
}

type Batch = { readonly header: BatchHeader; readonly records: readonly LocatedRecord[] | null }

/** Loads all records of the segment chain into `table`, and the replica state that is known to be synced into `rows`. */
export class Replayer {
  readonly #identity: LogIdentity
  readonly #table: ReplicaTable
  readonly #rows: SegmentPreamble
  readonly #syncedUpTo: number
  readonly #tail: TailRecord[] = []
  readonly #quarantined: { key: ReplicaKey; reason: string }[] = []
  #rowsLoaded = false
  #wasDamaged = false
  /**
   * Set to the reason when a batch header is unreadable. Every replica that exists by the start of the next segment may then have lost
   * records.
   */
  #unreadable: string | null = null

  constructor(scan: LogScan, identity: LogIdentity, table: ReplicaTable, rows: SegmentPreamble) {
    this.#identity = identity
    this.#table = table
    this.#rows = rows
    this.#syncedUpTo = scan.syncedUpTo
  }

  replay(chain: SegmentChain): ReplayResult {
    for (const link of chain.links) {
      this.#unreadable ??= link.gapBefore
      this.#replaySegment(link)
    }
    this.#unreadable ??= chain.gapAtEnd
    this.#loadRows()
    this.#quarantineAll()
    return { tail: this.#tail, quarantined: this.#quarantined, wasDamaged: this.#wasDamaged }
  }

  #replaySegment({ segment: { number, file }, end }: SegmentLink): void {
    const reader = new SegmentReader(file, number, this.#identity)
    const claimed = segmentOf(this.#syncedUpTo) === number ? offsetOf(this.#syncedUpTo) : 0
    const required = end ?? claimed
    // Stop at the end offset recorded in the next segment. Any records past that offset were dropped or rewritten.
    const limit = end === null ? reader.size : Math.min(end, reader.size)
    let at = 0
    while (at < limit) {
      const header = reader.headerAt(at)
      const records = header === null ? null : reader.recordsOf(header)
      if (records === null && at >= required && !reader.isUnreadableAt(at, header)) return
      if (header === null) {
        this.#unreadableAt(number, at)
        at = reader.nextHeaderAt(at + BLOCK_BYTES)
        continue
      }
      this.#replayBatch({ header, records })
      at = header.end
    }
    if (at < required) this.#unreadableAt(number, at)
  }

  #replayBatch({ header, records }: Batch): void {
    const where = `${segmentName(header.segment)} at offset ${header.offset}`
    const isTail = positionOf(header.segment, header.offset) >= this.#syncedUpTo
    if (records === null) {
      const reason = `synced records are damaged in ${where}`
      for (const key of header.groups) this.#quarantined.push({ key, reason })
    }
    for (const { record, offset, bytes } of records ?? []) {
      // Preamble records describe the state at the start of their segment. They are never part of the tail, even if they lie past the last
      // known sync.
      const isRow = record.kind === 'replica' || record.kind === 'nodeDamaged'
      this.#wasDamaged ||= record.kind === 'nodeDamaged'
      const location = { segment: header.segment, offset, bytes }
      const refused =
        isTail && !isRow ? this.#replayTail(record) : this.#table.apply(record, location).refused
      if (refused !== null) this.#quarantined.push({ key: record, reason: `${refused} (${where})` })
    }
    if (header.opensSegment) this.#quarantineAll()
  }

  /** Applies a record past the last known sync. Its entries are copied, because the record will be rewritten later. */
  #replayTail(record: Exclude<StoredRecord, { readonly kind: 'replica' | 'nodeDamaged' }>): string | null {
    this.#loadRows()
    const own =
      record.kind === 'entries' || record.kind === 'moved'
        ? { ...record, entries: record.entries.map(copyEntry) }
        : record
    const applied = this.#table.apply(own, null)
    if (applied.refused !== null) return applied.refused
    this.#tail.push({ record: own, run: applied.run })
    return null
  }

  #loadRows(): void {
    if (this.#rowsLoaded) return
    this.#rowsLoaded = true
    this.#rows.load(this.#table.values(), this.#table.nodeDamage)
  }

  #unreadableAt(segment: number, offset: number): void {
    this.#unreadable ??= `synced bytes of ${segmentName(segment)} cannot be read from offset ${offset}`
  }

  /**
   * After an unreadable header, quarantines every replica replayed so far, because any of them may have lost records. Replicas created in
   * later segments are exempt. Otherwise each boot would find the same damage again and quarantine the replacement replicas too.
   */
  #quarantineAll(): void {
    const reason = this.#unreadable
    if (reason === null) return
    this.#unreadable = null
    this.#table.nodeDamage ??= reason
    for (const { group, incarnation } of this.#table.values()) {
      this.#quarantined.push({ key: { group, incarnation }, reason })
    }
  }
}
