// LevelDB as the engine of the state store. LevelDB does its own I/O, so its directory is synced through node:fs and not through the Disk
// port.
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
  /** LevelDB's write buffer, of which there are two in memory. Default 16 MiB. */
  readonly writeBufferBytes?: number
  /** LevelDB's block cache. Default 32 MiB. */
  readonly cacheBytes?: number
  /** The size of LevelDB's tables. Default 8 MiB. */
  readonly tableBytes?: number
}

/** Large enough that compactions are rare, small enough that a start replays it in less than a second. */
const WRITE_BUFFER_BYTES = 16 * 1024 * 1024
const CACHE_BYTES = 32 * 1024 * 1024
/**
 * LevelDB opens a table beyond this number anew for each look into it, which takes four times as long. With its own default of 1,000
 * that began at 2 GB in a state of an earlier release, whose tables have 2 MiB. An open table takes 30 KiB of memory, and a descriptor
 * only if the process may have many.
 */
const OPEN_TABLES_MAX = 10_000
/** LevelDB's own default of 2 MiB makes so many tables that a state of 20 GB would not fit the number above. */
const TABLE_BYTES = 8 * 1024 * 1024
/** LevelDB merges so many tables in one step when the space of deleted rows is wanted: a view that opens meanwhile keeps as many old ones. */
const TABLES_PER_COMPACTION = 4
/** The most that one read of a view returns: it is copied and checked within one turn. */
const VIEW_READ_BYTES = 64 * 1024
/** The reads use libuv's threads, which the log's sync needs too (docs/internals/storage.md, "The state store"). */
const READS_IN_FLIGHT_MAX = 4

/** The part of ClassicLevel 3 in use, with views of bytes alone. */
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
 * `DiskError` if the system cannot serve it now.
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
      // Opening has written files (a new manifest, the tables of the replayed log), which must not vanish with a power loss.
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
   * A snapshot of the newest state for all reads until the next write; null if none was needed since. Without it LevelDB takes one for
   * each read, on this thread and behind a lock that its compactions hold. That was a third of the event loop's time under look-ups.
   */
  #newest: LevelSnapshot | null = null
  /** Views that are open. For each LevelDB keeps all tables that it began with. */
  #views = 0
  /** Resolves when no read uses a snapshot any more that is older than the last write. */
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

  /** Lets later reads see what has just been written. */
  #written(): void {
    // LevelDB closes the snapshot after the reads that use it.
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
        // LevelDB may now begin to merge what the last write has brought. With a snapshot from before that write it would keep old versions.
        await this.#outdated
        try {
          await batch.write({ sync: true })
        } finally {
          this.#written()
        }
        // The batch may be in a log file whose name is not on disk yet.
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
      // The old tables would stay beside the new ones, on a disk that is full.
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

/** Tells damage that LevelDB found from errors that make the store unusable. */
async function mapCorruptionError<Result>(read: Promise<Result>): Promise<Result> {
  try {
    return await read
  } catch (error) {
    if (errorCode(error) !== 'LEVEL_CORRUPTION') throw error
    throw new UnreadableRowError(`LevelDB: ${String(error)}`, { cause: error })
  }
}
