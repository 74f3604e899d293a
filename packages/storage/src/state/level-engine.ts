// The LevelDB engine of the state store. LevelDB does its own I/O, so its directory is synced through node:fs rather than the `Disk`
// interface.
import { createRealDisk } from '@quorate/runtime'
import { mkdir } from 'node:fs/promises'
import { diskLimitsFor } from '../disk-limits.ts'
import { classifyDatabaseError, openDatabase, type OpenedDatabase } from './level-database.ts'
import { endOfTurn, errorCode, checkDatabaseFiles, syncDirectory, verifyTables } from './level-files.ts'
import { hasOneVersion, markOneVersion, type CompactableDatabase, mergeVersions } from './level-versions.ts'
import { frozenIterator, type LevelSnapshot } from './level-views.ts'
import { ReadSemaphore } from './read-semaphore.ts'
import { type RowBatch, type RowEngine, type RowView, UnreadableRowError } from './row-engine.ts'
import { splitRange } from './split-range.ts'

export interface LevelEngineOptions {
  /** The size of LevelDB's write buffer. Two such buffers may be in memory at once. Default: 16 MiB. */
  readonly writeBufferBytes?: number
  /** LevelDB's block cache. Default 32 MiB. */
  readonly cacheBytes?: number
  /** The size of LevelDB's tables. Default 8 MiB. */
  readonly tableBytes?: number
}

/** Large enough that compactions are rare, and small enough that startup replays the buffer in under a second. */
const WRITE_BUFFER_BYTES = 16 * 1024 * 1024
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
/**
 * The number of tables compacted per step when reclaiming the space of deleted rows. Steps are small because a reader that opens a view
 * during a step keeps that step's obsolete tables on disk.
 */
const TABLES_PER_COMPACTION = 4
/** The maximum size of one read from a view, because the data is copied and verified within a single event loop turn. */
const VIEW_READ_BYTES = 64 * 1024
/**
 * Limits concurrent reads, because they use libuv's thread pool, which the log also needs for syncing (docs/internals/storage.md, "The
 * state store").
 */
const READS_IN_FLIGHT_MAX = 4

/** The subset of the ClassicLevel 3 API that this engine uses, with `Uint8Array` keys and values. */
interface LevelDatabase extends CompactableDatabase {
  getMany(
    keys: readonly Uint8Array[],
    options: { snapshot: LevelSnapshot },
  ): Promise<(Uint8Array | undefined)[]>
  batch(): LevelBatch
  approximateSize(start: Uint8Array, end: Uint8Array): Promise<number>
}

interface LevelBatch {
  put(key: Uint8Array, value: Uint8Array): unknown
  del(key: Uint8Array): unknown
  write(options: { sync: true }): Promise<void>
  close(): Promise<void>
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
    await mkdir(directory, { recursive: true })
    const part = diskLimitsFor(createRealDisk().totalBytes(directory)).tableScale
    const tableBytes = options.tableBytes ?? part * TABLE_BYTES
    const opened = await openDatabase<LevelDatabase>(directory, {
      writeBufferSize: options.writeBufferBytes ?? part * WRITE_BUFFER_BYTES,
      cacheSize: options.cacheBytes ?? CACHE_BYTES,
      maxOpenFiles: OPEN_TABLES_MAX,
      maxFileSize: tableBytes,
    })
    try {
      // LevelDB creates files when it opens (a new manifest, and tables from its replayed log). Sync the directory so that they survive a
      // power loss.
      await syncDirectory(directory)
      if (isMerged || (await mergeVersions(directory, opened.database))) await markOneVersion(directory)
    } catch (error) {
      await opened.close()
      throw error
    }
    return new LevelEngine(directory, opened, tableBytes)
  } catch (error) {
    throw classifyDatabaseError(`the state store in ${directory} cannot be opened`, error)
  }
}

class LevelEngine implements RowEngine {
  readonly #directory: string
  readonly #opened: OpenedDatabase<LevelDatabase>
  readonly #database: LevelDatabase
  readonly #tableBytes: number
  readonly #reads: ReadSemaphore = new ReadSemaphore(READS_IN_FLIGHT_MAX)
  /**
   * A snapshot of the latest state, shared by all reads until the next write. Null until a read needs it.
   *
   * Without a shared snapshot, LevelDB takes one per read, on this thread and under a mutex that compactions also hold. That took a third
   * of the event loop's time under a lookup workload.
   */
  #newest: LevelSnapshot | null = null
  /** The number of open views. Each view pins all tables that existed when it was opened. */
  #views = 0
  /** Resolves once all reads from snapshots older than the last write have finished. */
  #outdated: Promise<void> = Promise.resolve()

  constructor(directory: string, opened: OpenedDatabase<LevelDatabase>, tableBytes: number) {
    this.#directory = directory
    this.#tableBytes = tableBytes
    this.#opened = opened
    this.#database = opened.database
  }

  getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    return this.#reads.run(() => {
      this.#newest ??= this.#database.snapshot()
      return mapCorruptionError(this.#database.getMany(keys, { snapshot: this.#newest }))
    })
  }

  /** Discards the cached snapshot, so that later reads see the write that just finished. */
  #written(): void {
    // `close` waits for any reads that are still using the snapshot.
    if (this.#newest !== null) this.#outdated = this.#newest.close().catch(() => undefined)
    this.#newest = null
  }

  newBatch(): RowBatch {
    const batch = this.#database.batch()
    return {
      put: (key, value) => {
        batch.put(key, value)
      },
      del: (key) => {
        batch.del(key)
      },
      write: async () => {
        // Wait for older snapshots to close. This write may trigger a compaction, which would otherwise keep old row versions for those
        // snapshots.
        await this.#outdated
        try {
          await batch.write({ sync: true })
        } finally {
          this.#written()
        }
        // The batch may be in a new log file whose directory entry is not durable yet.
        await syncDirectory(this.#directory)
      },
      discard: () => batch.close(),
    }
  }

  openView(from: Uint8Array, to: Uint8Array): RowView {
    const iterator = frozenIterator(this.#database, {
      gte: from,
      lt: to,
      highWaterMarkBytes: VIEW_READ_BYTES,
      fillCache: false,
    })
    this.#views += 1
    let isOpen = true
    return {
      next: (rowsMax) => this.#reads.run(() => mapCorruptionError(iterator.nextv(rowsMax))),
      seek: (key) => iterator.seek(key),
      close: async () => {
        await iterator.close()
        if (isOpen) this.#views -= 1
        isOpen = false
      },
    }
  }

  fileBytes(from: Uint8Array, to: Uint8Array): Promise<number> {
    return this.#database.approximateSize(from, to)
  }

  async mergeFiles(from: Uint8Array, to: Uint8Array): Promise<void> {
    const measure = (start: Uint8Array, end: Uint8Array) => this.#database.approximateSize(start, end)
    for (const part of await splitRange({ from, to }, TABLES_PER_COMPACTION * this.#tableBytes, measure)) {
      // Stop if a view is open. It would keep the old tables alongside the new tables, on a disk that is already full.
      if (this.#views > 0) return
      await this.#database.compactRange(part.from, part.to)
    }
  }

  verifyFiles(): Promise<string | null> {
    return this.#reads.run(() => verifyTables(this.#directory))
  }

  endOfTurn(): Promise<void> {
    return endOfTurn()
  }

  close(): Promise<void> {
    return this.#opened.close()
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
