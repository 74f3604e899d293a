// The LevelDB engine of the state store. LevelDB does its own I/O, so its directory is synced through node:fs rather than the `Disk`
// interface.
//
// LevelDB runs without compression, and its directory is synced after every batch. Batches are filled over many turns. The memory
// engine for tests passes the same conformance suite.
import {
  asError,
  checkLockCovering,
  createRealDisk,
  PRIVATE_DIRECTORY_MODE,
  Semaphore,
} from '@quorate/runtime'
import { mkdir } from 'node:fs/promises'
import { diskLimitsFor } from '../../disk-limits.ts'
import { type BatchDatabase, LevelBatches } from './batches.ts'
import { classifyDatabaseError, openDatabase, type OpenedDatabase } from './database.ts'
import {
  endOfTurn,
  errorCode,
  checkDatabaseFiles,
  readManifest,
  suspectManifest,
  syncDirectory,
  verifyTables,
} from './files.ts'
import { flushWithSyncs } from './flush-syncs.ts'
import { HeldFiles } from './held-files.ts'
import { HISTORY_CHECK_BATCHES, historyBytes, shouldReopen } from './history.ts'
import {
  hasOneVersion,
  LAST_KEY,
  markOneVersion,
  type CompactableDatabase,
  mergeVersions,
} from './versions.ts'
import { frozenIterator, type LevelIterator, type LevelSnapshot } from './views.ts'
import { ROW_OVERHEAD_BYTES, WriteBuffer } from './write-buffer.ts'
import { LookupBatcher } from './lookup-batcher.ts'
import { type RowBatch, type RowEngine, type RowView, UnreadableRowError } from '../rows/engine.ts'
import { settleWithin, SharedLock } from './shared-lock.ts'
import { splitRange } from '../rows/split-range.ts'
import { WRITE_BUFFER_BYTES_MIN } from '../state-store.ts'

export interface LevelEngineOptions {
  /** A fixed size for LevelDB's write buffer. Two such buffers may be in memory at once. By default, the buffer can be resized. */
  readonly writeBufferBytes?: number
  /** LevelDB's block cache. Default 32 MiB. */
  readonly cacheBytes?: number
  /** The size of LevelDB's tables. Default 8 MiB. */
  readonly tableBytes?: number
}

/** The largest write buffer. A larger one would delay startup, which replays the buffer, by more than a few seconds. */
const WRITE_BUFFER_BYTES_MAX = 256 * 1024 * 1024
/** Files of this size are held open. Only a write buffer that has grown, or a very large batch, makes such files. */
const HELD_FILE_BYTES_MIN = 2 * WRITE_BUFFER_BYTES_MIN
/** A view that stays open for this long belongs to a snapshot, a backup or the scrubber. The view of a scan closes much sooner. */
const SHORT_VIEW_MS = 1_000
const CACHE_BYTES = 32 * 1024 * 1024
/**
 * The maximum number of tables that LevelDB keeps open. With more tables than this, lookups must reopen them and become four times slower.
 * LevelDB's default of 1,000 was reached at 2 GB of state, with the 2 MiB tables of earlier releases.
 *
 * Each open table uses 30 KiB of memory. It holds a file descriptor only if the process's open-file limit is high.
 */
const OPEN_TABLES_MAX = 10_000
/** With LevelDB's default of 2 MiB, 20 GB of state would need more than `OPEN_TABLES_MAX` tables. */
const TABLE_BYTES = 8 * 1024 * 1024
/** LevelDB raises a smaller `maxFileSize` to this. */
const TABLE_BYTES_MIN = 1024 * 1024
/**
 * The number of tables compacted per step when reclaiming the space of deleted rows. LevelDB may rewrite a step's whole range in one
 * compaction, which needs as much free space. A reader that opens a view during a step also keeps that step's obsolete tables on disk.
 */
const TABLES_PER_COMPACTION = 4
/** The maximum size of one read from a view, because the data is copied and verified within a single event loop turn. */
const VIEW_READ_BYTES = 64 * 1024
/**
 * Limits concurrent reads, because they use libuv's thread pool, which the log also needs for syncing (docs/internals/storage.md, "The
 * state store").
 */
const READS_IN_FLIGHT_MAX = 4
/** Shorter than every row key, so deleting it changes nothing. */
const UNUSED_KEY = Uint8Array.of(0)

/** The subset of the ClassicLevel 3 API that this engine uses, with `Uint8Array` keys and values. */
interface LevelDatabase extends CompactableDatabase, BatchDatabase {
  getMany(
    keys: readonly Uint8Array[],
    options: { snapshot: LevelSnapshot },
  ): Promise<(Uint8Array | undefined)[]>
  approximateSize(start: Uint8Array, end: Uint8Array): Promise<number>
}

/**
 * Opens or creates the database. Rejects with `StorageRefusedError` (`IN_USE`, `DAMAGED`, `READ_ONLY`, `NO_SPACE`, `NO_LOCKS`), or with
 * `DiskError` on a system failure that may be temporary.
 */
export async function openLevelEngine(
  directory: string,
  options: LevelEngineOptions = {},
): Promise<RowEngine> {
  try {
    await checkDatabaseFiles(directory)
    const isMerged = await hasOneVersion(directory)
    await mkdir(directory, { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
    const { isSmall, tableScale } = diskLimitsFor(createRealDisk().totalBytes(directory))
    const tableBytes = Math.max(TABLE_BYTES_MIN, options.tableBytes ?? tableScale * TABLE_BYTES)
    // The reserve of a small disk has no room for the tables of a larger buffer.
    const fixedBufferBytes =
      options.writeBufferBytes ?? (isSmall ? tableScale * WRITE_BUFFER_BYTES_MIN : null)
    const opened = await openDatabase<LevelDatabase>(directory, {
      writeBufferSize: fixedBufferBytes ?? 2 * WRITE_BUFFER_BYTES_MAX,
      cacheSize: options.cacheBytes ?? CACHE_BYTES,
      maxOpenFiles: OPEN_TABLES_MAX,
      maxFileSize: tableBytes,
    })
    try {
      // LevelDB creates files when it opens (a new manifest, and tables from its replayed log). Sync the directory so that they survive a
      // power loss.
      await syncDirectory(directory)
      if (isMerged || (await mergeVersions(directory, opened.database))) await markOneVersion(directory)
      return new LevelEngine(
        directory,
        opened,
        tableBytes,
        fixedBufferBytes === null,
        await historyBytes(directory),
      )
    } catch (error) {
      await opened.close()
      throw error
    }
  } catch (error) {
    const manifest = await suspectManifest(directory).catch(() => null)
    const hint = manifest === null ? '' : ` (${manifest} is short or damaged)`
    throw classifyDatabaseError(`the state store in ${directory} cannot be opened${hint}`, error)
  }
}

class LevelEngine implements RowEngine {
  readonly #directory: string
  readonly #opened: OpenedDatabase<LevelDatabase>
  readonly #database: LevelDatabase
  readonly #batches: LevelBatches
  readonly #tableBytes: number
  readonly #reads: Semaphore = new Semaphore(READS_IN_FLIGHT_MAX)
  readonly #lookups: LookupBatcher = new LookupBatcher(this.#reads, (keys) => {
    this.#newest ??= this.#database.snapshot()
    return mapCorruptionError(this.#database.getMany(keys, { snapshot: this.#newest }))
  })
  /**
   * A snapshot of the latest state, shared by all reads until the next write. Null until a read needs it.
   *
   * Without a shared snapshot, LevelDB takes one per read, on this thread and under a mutex that compactions also hold. That took a third
   * of the event loop's time under a lookup workload.
   */
  #newest: LevelSnapshot | null = null
  /** For each open view, a promise that resolves when it closes. A view pins all tables that existed when it was opened. */
  readonly #views = new Set<Promise<void>>()
  /** Null if the buffer has a fixed size. LevelDB then flushes it without being asked. */
  readonly #writeBuffer: WriteBuffer | null
  readonly #heldFiles: HeldFiles
  /** Resolves once all reads from snapshots older than the last write have finished. */
  #outdated: Promise<void> = Promise.resolve()
  /** Reopening holds this exclusively. Every other use of the database shares it, except writes and look-ups (see `#reopenIfDue`). */
  readonly #lock: SharedLock = new SharedLock()
  #openedHistoryBytes: number
  #batchesWritten = 0
  /** Fails all later writes, as a failed sync of LevelDB's own does (rule 11). */
  #failedSync: Error | null = null

  constructor(
    directory: string,
    opened: OpenedDatabase<LevelDatabase>,
    tableBytes: number,
    isResizable: boolean,
    openedHistoryBytes: number,
  ) {
    this.#openedHistoryBytes = openedHistoryBytes
    this.#directory = directory
    this.#tableBytes = tableBytes
    this.#opened = opened
    this.#database = opened.database
    this.#batches = new LevelBatches(opened.database)
    this.#writeBuffer = isResizable
      ? new WriteBuffer(WRITE_BUFFER_BYTES_MIN, WRITE_BUFFER_BYTES_MAX, () => this.#flush())
      : null
    this.#heldFiles = new HeldFiles(directory, HELD_FILE_BYTES_MIN)
    void this.#heldFiles.update()
  }

  resizeWriteBuffer(bytes: number): void {
    this.#writeBuffer?.resize(bytes)
  }

  /** Writes the buffer to a table, and deletes the tables that no view needs any more. LevelDB does both before it compacts any range. */
  async #flush(): Promise<void> {
    await this.#heldFiles.update()
    // This rejects only if the database is closing. If LevelDB cannot write the table, the next write fails.
    const flush = (): Promise<void> => this.#database.compactRange(LAST_KEY, LAST_KEY).catch(() => {})
    await flushWithSyncs(this.#directory, flush).catch((error: unknown) => {
      this.#failedSync ??= asError(error)
    })
    await this.#heldFiles.update()
  }

  getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    return this.#lookups.getMany(keys)
  }

  /** Discards the cached snapshot, so that later reads see the write that just finished. */
  #written(): void {
    // `close` waits for any reads that are still using the snapshot.
    if (this.#newest !== null) this.#outdated = this.#newest.close().catch(() => undefined)
    this.#newest = null
  }

  newBatch(): RowBatch {
    const batch = this.#batches.begin()
    let bytes = 0
    return {
      put: (key, value) => {
        batch.put(key, value)
        bytes += ROW_OVERHEAD_BYTES + key.length + value.length
      },
      del: (key) => {
        batch.del(key)
        bytes += ROW_OVERHEAD_BYTES + key.length
      },
      write: async () => {
        // Wait for older snapshots to close. This write may trigger a compaction, which would otherwise keep old row versions for those
        // snapshots.
        await this.#outdated
        if (this.#failedSync !== null) throw this.#failedSync
        // A write may start a compaction, which creates and deletes tables by path.
        checkLockCovering(this.#directory)
        try {
          await batch.write()
        } finally {
          this.#written()
        }
        // The batch may be in a new log file whose directory entry is not durable yet.
        await syncDirectory(this.#directory)
        await this.#writeBuffer?.written(bytes)
        this.#batchesWritten += 1
        if (this.#batchesWritten % HISTORY_CHECK_BATCHES === 0) await this.#reopenIfDue()
      },
      discard: async () => batch.discard(),
    }
  }

  /**
   * Bounds MANIFEST and LOG. This is part of a write, so no other write runs meanwhile, and a failure is fatal for the store. A file that
   * cannot be measured or read only postpones the reopening, because the open database does not need it.
   */
  async #reopenIfDue(): Promise<void> {
    if (!(await shouldReopen(this.#directory, this.#openedHistoryBytes).catch(() => false))) return
    // A long view postpones the reopening. Find that out before any reader has to wait.
    if (!(await this.#lock.holdersLeaveWithin(SHORT_VIEW_MS))) return
    // Opening replays LevelDB's log while reads wait, and silently skips damaged records. So no row may be only in that log.
    await (this.#writeBuffer?.drain() ?? this.#flush())
    // Only the next write reports a failed flush, and reopening would clear that error (rule 11).
    const probe = this.#batches.begin()
    probe.del(UNUSED_KEY)
    await probe.write()
    // With a damaged manifest, the database would not open, or would lose tables. As long as it stays open, all rows can be read.
    if ((await readManifest(this.#directory).catch(() => null))?.isIntact !== true) return
    const isMerged = await hasOneVersion(this.#directory).catch(() => null)
    if (isMerged === null) return
    await this.#lock.tryExclusive(SHORT_VIEW_MS, async () => {
      // The full weight waits for the reads in flight, and holds back the next ones.
      await this.#reads.run(() => {
        this.#written()
        return this.#opened.reopen()
      }, READS_IN_FLIGHT_MAX)
      await syncDirectory(this.#directory)
      if (isMerged) await markOneVersion(this.#directory)
      this.#openedHistoryBytes = await historyBytes(this.#directory).catch(() => this.#openedHistoryBytes)
    })
  }

  /** During a reopening, the view gets its iterator later. It still shows the rows of this moment, because no write can come between. */
  openView(from: Uint8Array, to: Uint8Array): RowView {
    const options = { gte: from, lt: to, highWaterMarkBytes: VIEW_READ_BYTES, fillCache: false }
    const { promise: closed, resolve: resolveClosed } = Promise.withResolvers<void>()
    this.#views.add(closed)
    let iterator: LevelIterator | null = null
    let soughtKey: Uint8Array | null = null
    const created = new Promise<LevelIterator>((resolve, reject) => {
      const hold = async (): Promise<void> => {
        iterator = frozenIterator(this.#database, options)
        if (soughtKey !== null) iterator.seek(soughtKey)
        resolve(iterator)
        await closed
      }
      this.#lock.shared(hold).catch(reject)
    })
    // If the database did not open again, `next` reports that.
    const settled = created.catch(() => null)
    return {
      next: async (rowsMax) => {
        const ready = iterator ?? (await created)
        return this.#reads.run(() => mapCorruptionError(ready.nextv(rowsMax)))
      },
      seek: (key) => {
        if (iterator === null) soughtKey = key
        else iterator.seek(key)
      },
      close: async () => {
        await (iterator ?? (await settled))?.close()
        this.#views.delete(closed)
        resolveClosed()
      },
    }
  }

  fileBytes(from: Uint8Array, to: Uint8Array): Promise<number> {
    return this.#lock.shared(() => this.#database.approximateSize(from, to))
  }

  mergeFiles(from: Uint8Array, to: Uint8Array): Promise<boolean> {
    return this.#lock.shared(() => this.#mergeFiles(from, to))
  }

  async #mergeFiles(from: Uint8Array, to: Uint8Array): Promise<boolean> {
    const measure = (start: Uint8Array, end: Uint8Array) => this.#database.approximateSize(start, end)
    for (const part of await splitRange({ from, to }, TABLES_PER_COMPACTION * this.#tableBytes, measure)) {
      // An open view would keep the old tables alongside the new tables, on a disk that may already be full.
      if (!(await this.#viewsHaveClosed())) return false
      await this.#database.compactRange(part.from, part.to)
    }
    // LevelDB deletes files only after a flush or a compaction, so the tables that a view pinned during the last step would stay.
    if (!(await this.#viewsHaveClosed())) return false
    await this.#flush()
    return true
  }

  /** Waits for the views that are open now. Returns false if one of them is still open after `SHORT_VIEW_MS`. */
  #viewsHaveClosed(): Promise<boolean> {
    return settleWithin(this.#views, SHORT_VIEW_MS)
  }

  verifyFiles(): Promise<string | null> {
    return this.#lock.shared(() => this.#reads.run(() => verifyTables(this.#directory)))
  }

  endOfTurn(): Promise<void> {
    return endOfTurn()
  }

  async close(): Promise<void> {
    try {
      await this.#opened.close()
    } finally {
      await this.#heldFiles.close()
    }
  }
}

/** Converts LevelDB's corruption errors to `UnreadableRowError`, to distinguish them from errors that make the whole store unusable. */
async function mapCorruptionError<Result>(read: Promise<Result>): Promise<Result> {
  try {
    return await read
  } catch (error) {
    if (errorCode(error) !== 'LEVEL_CORRUPTION') throw error
    throw new UnreadableRowError(`LevelDB: ${String(error)}`, { cause: error })
  }
}
