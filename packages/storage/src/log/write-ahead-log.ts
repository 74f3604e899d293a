// The log's single writer. While a sync is in flight, new records accumulate for the next batch (docs/internals/storage.md, "The
// write-ahead log").
import assert from 'node:assert/strict'
import { asError, DiskError, type Timer } from '@quorate/runtime'
import { type BatchBuilder, batchBytesMax } from './batch.ts'
import { DurationHistogram, type Durations } from './duration-histogram.ts'
import type { EntryReader } from './entry-reader.ts'
import { IDLE_MARKER_MS, REWRITE_AFTER_SEGMENTS, REWRITE_FRACTION } from './limits.ts'
import type { LogOptions } from './log-options.ts'
import type { LogPosition, LogStats, WriteAheadLog } from './log.ts'
import { positionOf, SEGMENT_MAX } from './position.ts'
import {
  excessUpTo,
  type PinningGroup,
  pinningGroups,
  oldestNeeded,
  selectRunsToRelocate,
} from './reclaim.ts'
import type { LogEntry, LogRecord } from './record.ts'
import type { StoredRecord } from './record-codec.ts'
import type { ReplicaTable } from './replica-table.ts'
import type { EntryRun } from './entry-run.ts'
import type { Segment, SegmentFiles } from './segment-files.ts'
import type { SegmentPreamble } from './segment-preamble.ts'
import type { SegmentPreallocator } from './segment-preallocator.ts'
import type { TailCache } from './tail-cache.ts'
import { type QueuedRecord, WriteQueue } from './write-queue.ts'

export interface LogDeps {
  readonly table: ReplicaTable
  readonly tailCache: TailCache
  readonly rows: SegmentPreamble
  readonly files: SegmentFiles
  readonly reader: EntryReader
  readonly builder: BatchBuilder
  readonly preallocator: SegmentPreallocator
  /** The segment created at startup, already opened and synced. `capacity` is how many bytes it may hold. */
  readonly current: Segment
  readonly capacity: number
}

export class SegmentedLog implements WriteAheadLog {
  syncedTicket = 0
  syncedPosition: LogPosition
  readonly #options: LogOptions
  readonly #deps: LogDeps
  readonly #queue: WriteQueue = new WriteQueue()
  #current: Segment
  #capacity: number
  /** At least the `retainBytes` of the options. */
  #retainBytes: number
  #writtenTicket = 0
  #batches = 0
  #syncs = 0
  #bytesWritten = 0
  #busySince: number | null = null
  readonly #durations = new DurationHistogram()
  #syncing = false
  #flushPending = false
  /**
   * Caches the groups that have entries in segments up to `upTo`, because the list is requested often and computing it walks all runs. Old
   * segments never gain runs, so the list stays valid until runs are dropped or relocated.
   */
  #compactionCandidates: { readonly upTo: number; readonly of: readonly PinningGroup[] } | null = null
  /** A segment that is known to hold a needed entry, or Infinity. It is cached like the candidates, because each idle marker asks for it. */
  #knownNeeded: number = Number.POSITIVE_INFINITY
  /** True while a batch is waiting for the next segment to be prepared. */
  #waiting = false
  /** A busy log keeps one timer, and moves only `#markerDueAt`, because replacing the timer after each sync is costly. */
  #markerTimer: Timer | null = null
  #markerDueAt = 0
  /** True if a marker on disk records that all written records were synced. Recovery reads this marker. */
  #marked = true
  #segmentOpened = false
  /**
   * The oldest needed segment according to the latest written preamble (`#preambleFrom`) and the latest synced preamble (`#neededFrom`).
   * Segments older than `#neededFrom` may be deleted.
   */
  #preambleFrom: number
  #neededFrom: number
  #deleting: Promise<void> | null = null
  /**
   * The oldest segment with entries that were dropped in memory but not yet on disk, because the record that drops them is still queued.
   * The segment is needed until that record is written.
   */
  #droppedFrom: number = Number.POSITIVE_INFINITY
  #failed = false
  #closing = false
  #closed = false
  #idleWaiters: (() => void)[] = []

  constructor(options: LogOptions, deps: LogDeps) {
    this.#options = options
    this.#deps = deps
    this.#current = deps.current
    this.#capacity = deps.capacity
    this.#retainBytes = options.retainBytes
    this.syncedPosition = positionOf(deps.current.number, deps.current.end)
    this.#neededFrom = oldestNeeded(deps.table.values(), deps.current.number)
    this.#preambleFrom = this.#neededFrom
    this.#deleteUnneeded()
  }

  append(record: LogRecord): number {
    assert(!this.#closed, 'the log is closed')
    const applied = this.#deps.table.apply(record, null)
    assert(applied.refused === null, applied.refused ?? '')
    return this.#queue.push(record, applied.run)
  }

  flush(): void {
    if (this.#failed || this.#queue.isEmpty) return
    if (this.#syncing || this.#waiting) this.#flushPending = true
    else this.#write(() => this.#writeQueued())
  }

  entries(group: number, from: number, to: number, maxBytes: number): LogEntry[] | null {
    const replica = this.#deps.table.get(group)
    return replica === undefined ? null : this.#deps.reader.read(replica, from, to, maxBytes)
  }

  compactionWanted(): readonly { readonly group: number; readonly index: number }[] {
    const upTo = excessUpTo(this.#deps.files.all, this.#retainBytes)
    if (upTo === 0) return []
    if (this.#compactionCandidates?.upTo !== upTo)
      this.#compactionCandidates = { upTo, of: pinningGroups(this.#deps.table.values(), upTo) }
    return this.#compactionCandidates.of
  }

  extendRetention(bytes: number): void {
    this.#retainBytes = Math.max(bytes, this.#options.retainBytes)
  }

  get stats(): LogStats {
    return {
      batches: this.#batches,
      syncs: this.#syncs,
      bytesWritten: this.#bytesWritten,
      segments: this.#deps.files.all.length,
      lifetimeUsed: this.#current.number / SEGMENT_MAX,
      busySince: this.#busySince,
    }
  }

  get durations(): Durations {
    return this.#durations.read()
  }

  get hasFailed(): boolean {
    return this.#failed
  }

  async close(): Promise<void> {
    if (this.#closing) return
    this.#closing = true
    this.#markerTimer?.cancel()
    this.flush()
    await this.#idle()
    if (!this.#marked && !this.#failed) this.#write(() => this.#writeMarker())
    // Flush any records appended while waiting, because `#idle` resolves only once the queue is empty.
    this.flush()
    await this.#idle()
    this.#closed = true
    await this.#deps.preallocator.close()
    await this.#deleting
    this.#deps.files.closeAll()
  }

  /** Called by the replica table when a run is dropped from a replica's log. */
  runDropped({ location }: EntryRun): void {
    this.#runsChanged()
    if (location !== null && location.segment < this.#droppedFrom) this.#droppedFrom = location.segment
  }

  #runsChanged(): void {
    this.#compactionCandidates = null
    this.#knownNeeded = Number.POSITIVE_INFINITY
  }

  segmentReady(): void {
    if (this.#failed) return
    if (this.#waiting) {
      this.#waiting = false
      this.#write(() => this.#writeQueued())
    } else this.#scheduleReclaim()
  }

  /** Called when there is no space for a new segment. This is fatal only if a batch is already waiting for that segment. */
  noSpace(): void {
    if (this.#waiting) this.fail(new DiskError('ENOSPC', 'there is no space for another segment of the log'))
  }

  /** Permanently stops writing after the first failure, because a failed write or sync puts the file in an unknown state (rule 11). */
  fail(error: Error): void {
    if (this.#failed) return
    this.#failed = true
    this.#markerTimer?.cancel()
    this.#resolveIdle()
    this.#options.onFailure(error)
  }

  #write(write: () => void): void {
    this.#busySince ??= this.#options.clock.monotonicMs()
    this.#flushPending = false
    try {
      write()
    } catch (error) {
      this.fail(asError(error))
    }
  }

  /** Writes as many queued records as fit in the segment, then syncs. Any remaining records are written after that sync. */
  #writeQueued(): void {
    let written = false
    while (!this.#queue.isEmpty) {
      const queued = this.#queue.peekBatch()
      if (!this.#fits(queued)) {
        this.#flushPending = true
        if (written) break
        if (!this.#openNextSegment()) return
      }
      this.#writeRecords(queued)
      written = true
    }
    if (this.#queue.isEmpty) this.#droppedFrom = Number.POSITIVE_INFINITY
    this.#marked = false
    this.#sync()
  }

  #fits(queued: readonly QueuedRecord[]): boolean {
    const bytes = queued.reduce((sum, record) => sum + record.bytes, 0)
    const hardStates = queued.filter(({ record }) => record.kind === 'hardState').length
    return this.#current.end + batchBytesMax(queued.length, bytes, hardStates) <= this.#capacity
  }

  #writeRecords(queued: readonly QueuedRecord[]): void {
    const { number, end } = this.#current
    const offsets = this.#writeBatch(queued.map(({ record }) => record))
    queued.forEach(({ ticket, record, run, bytes }, index) => {
      this.#deps.rows.apply(record)
      this.#writtenTicket = ticket
      if (run === null) return
      // These entries were dropped while they waited in the write queue. Keep their segment anyway, because the record that drops them may
      // not reach the disk until after the next segment has started.
      if (run.location === null && run.entries === null)
        this.#droppedFrom = Math.min(this.#droppedFrom, number)
      run.location = { segment: number, offset: offsets[index] ?? end, bytes }
      if (run.moving) this.#runsChanged()
      run.moving = false
    })
    this.#queue.remove(queued.length)
    this.#deps.tailCache.trim()
  }

  #writeBatch(records: readonly StoredRecord[], firstSegment = 0): readonly number[] {
    const { number, end, file } = this.#current
    const { pieces, bytes, offsets } = this.#deps.builder.build({
      segment: number,
      offset: end,
      opensSegment: end === 0,
      syncedUpTo: this.syncedPosition,
      firstSegment,
      records,
    })
    file.write(pieces, end)
    this.#current.end = end + bytes
    this.#batches += 1
    this.#bytesWritten += bytes
    return offsets
  }

  /**
   * Switches to the next segment. Returns false if that segment is not ready, in which case `segmentReady` resumes writing later. No sync
   * may be in flight.
   */
  #openNextSegment(): boolean {
    const { files, preallocator, table, rows } = this.#deps
    const prepared = preallocator.take()
    if (prepared === null) {
      this.#waiting = true
      return false
    }
    // With a spread, V8 would give each segment a new hidden class, and discard the optimized code of the whole write path.
    this.#current = { number: prepared.number, file: prepared.file, bytes: prepared.bytes, end: 0 }
    files.add(this.#current)
    this.#preambleFrom = Math.min(oldestNeeded(table.values(), prepared.number), this.#droppedFrom)
    this.#writeBatch(rows.records(), this.#preambleFrom)
    this.#capacity = capacityOf(prepared.bytes, this.#current.end)
    this.#segmentOpened = true
    this.#relocateOldRecords()
    return true
  }

  /**
   * Relocates the few live records that keep the oldest segments from being deleted. Those segments can be deleted after the next preamble.
   */
  #relocateOldRecords(): void {
    const { files, table, reader } = this.#deps
    const { segmentBytes } = this.#options
    const upTo = excessUpTo(files.all, this.#retainBytes + REWRITE_AFTER_SEGMENTS * segmentBytes)
    if (upTo === 0) return
    for (const { replica, run } of selectRunsToRelocate(
      table.values(),
      files.all,
      upTo,
      segmentBytes * REWRITE_FRACTION,
    )) {
      const { group, incarnation, state } = replica
      let entries: readonly LogEntry[]
      try {
        entries = reader.entriesOf(replica, run)
      } catch {
        // Skip the unreadable run. The host gets the error when it reads these entries. A quarantined replica never votes, so its run can
        // be discarded.
        if (state === 'condemned') replica.runs = replica.runs.filter((other) => other !== run)
        this.#runsChanged()
        continue
      }
      run.moving = true
      const kept = entries.filter(({ index }) => index >= run.firstIndex && index <= run.lastIndex)
      this.#queue.push({ kind: 'moved', group, incarnation, entries: kept }, run)
    }
  }

  #writeMarker(): void {
    const fits = this.#current.end + batchBytesMax(0, 0, 0) <= this.#capacity
    if (fits && !this.#canReclaimSegments()) this.#writeBatch([])
    // Otherwise start a new segment. Its first batch records how far the log is synced, just as a marker does.
    else if (!this.#openNextSegment()) {
      this.#waiting = false
      this.#busySince = null
      return this.#armMarker()
    }
    this.#marked = true
    this.#sync()
  }

  /**
   * Returns true if the log is too long, and starting a new segment would allow the oldest segments to be deleted. An idle log must not
   * wait for its current segment to fill up: on a nearly full disk, writes may be refused until the old segments are deleted.
   *
   * A single unneeded segment of the full size does not count, because it would be recycled and free no space. Closing segments early for it
   * makes their number vary so much that the log keeps deleting files and filling new ones with zeros.
   */
  #canReclaimSegments(): boolean {
    const { files, preallocator, table } = this.#deps
    const [oldest, second] = files.all
    if (oldest === undefined || second === undefined || oldest.number < this.#neededFrom) return false
    if (excessUpTo(files.all, this.#retainBytes) === 0 || this.compactionWanted().length > 0) return false
    const firstDeleted = Math.max(oldest.bytes, oldest.end) === this.#options.segmentBytes ? second : oldest
    if (this.#knownNeeded > firstDeleted.number) this.#knownNeeded = oldestNeeded(table.values(), Infinity)
    if (this.#knownNeeded <= firstDeleted.number) return false
    if (!preallocator.isReady) preallocator.demand()
    return preallocator.isReady
  }

  #sync(): void {
    this.#syncing = true
    this.#syncs += 1
    const { number, end, file } = this.#current
    const ticket = this.#writtenTicket
    file.datasync().then(
      () => this.#synced(ticket, positionOf(number, end)),
      (error: unknown) => this.fail(asError(error)),
    )
  }

  #synced(ticket: number, position: LogPosition): void {
    if (this.#failed) return
    this.#syncing = false
    if (this.#busySince !== null) this.#durations.add(this.#options.clock.monotonicMs() - this.#busySince)
    this.#busySince = null
    this.syncedPosition = position
    this.#neededFrom = this.#preambleFrom
    this.#deleteUnneeded()
    // No old segment is being recycled as the next segment, so create a new file.
    if (this.#deleting === null) this.#deps.preallocator.refill()
    if (!this.#closing) this.#armMarker()
    if (this.#segmentOpened) this.#options.onSegment(position)
    this.#segmentOpened = false
    if (ticket > this.syncedTicket) {
      this.syncedTicket = ticket
      this.#options.onSynced(ticket, position)
    }
    if ((this.#flushPending || this.#closing) && !this.#syncing) this.flush()
    if (!this.#syncing && !this.#waiting) this.#resolveIdle()
  }

  #armMarker(): void {
    if (this.#marked) return
    const { clock, timers } = this.#options
    this.#markerDueAt = clock.monotonicMs() + IDLE_MARKER_MS
    this.#markerTimer ??= timers.after(IDLE_MARKER_MS, this.#writeMarkerIfIdle)
  }

  readonly #writeMarkerIfIdle = (): void => {
    this.#markerTimer = null
    if (this.#marked || this.#syncing || this.#waiting || this.#failed || this.#closing) return
    const { clock, timers } = this.#options
    const leftMs = this.#markerDueAt - clock.monotonicMs()
    if (leftMs > 0) this.#markerTimer = timers.after(leftMs, this.#writeMarkerIfIdle)
    else this.#write(() => this.#writeMarker())
  }

  /**
   * Schedules the start of a new segment if that would allow old segments to be deleted. This covers compactions that happened while no new
   * segment could be started.
   */
  #scheduleReclaim(): void {
    if (this.#closing || !this.#canReclaimSegments()) return
    this.#marked = false
    this.#armMarker()
  }

  /**
   * Deletes the segments that the latest synced preamble no longer needs, strictly oldest first. Each deletion is durable before the next
   * starts.
   */
  #deleteUnneeded(): void {
    const oldest = this.#deps.files.all[0]
    if (this.#deleting !== null || oldest === undefined || oldest.number >= this.#neededFrom || this.#failed)
      return
    const { files, preallocator } = this.#deps
    this.#deleting = files
      .releaseOldest((file, rename) => preallocator.recycle(file, rename))
      .then(
        () => {
          this.#deleting = null
          if (!this.#closing) this.#deleteUnneeded()
          if (this.#deleting !== null) return
          preallocator.refill()
          this.#scheduleReclaim()
        },
        (error: unknown) => {
          this.#deleting = null
          this.fail(asError(error))
        },
      )
  }

  #idle(): Promise<void> {
    if (this.#failed || (!this.#syncing && !this.#waiting && this.#queue.isEmpty)) return Promise.resolve()
    return new Promise((resolve) => this.#idleWaiters.push(resolve))
  }

  #resolveIdle(): void {
    if (!this.#failed && !this.#queue.isEmpty) return
    for (const resolve of this.#idleWaiters.splice(0)) resolve()
  }
}

/** Returns how many bytes a segment may hold. At least half a segment of records fits after the preamble, however large the preamble is. */
export function capacityOf(segmentBytes: number, preambleBytes: number): number {
  return Math.max(segmentBytes, preambleBytes + Math.floor(segmentBytes / 2))
}
