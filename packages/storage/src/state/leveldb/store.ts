// The production state store: `CheckedStateStore` on top of LevelDB.
import { copyFile, mkdtempDisposable, readdir, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createRealDisk, createRealTimers, openFilesMax } from '@quorate/runtime'
import { diskLimitsFor } from '../../disk-limits.ts'
import { openCheckedStateStore } from '../checked/checked-state-store.ts'
import { classifyDatabaseError, deleteDatabase } from './database.ts'
import { type LevelEngineOptions, openLevelEngine } from './engine.ts'
import { nullIfMissing, syncDirectory } from './files.ts'
import { lockDataDirectory } from './lock.ts'
import type { OpenStateStore, StateStore } from '../state-store.ts'
import { VALUES_DIRECTORY } from '../value-files/directory.ts'
import type { ValueFileSizes } from '../value-files/value-files.ts'

export type LevelStateStoreOptions = LevelEngineOptions & Partial<ValueFileSizes>

/** Smaller values stay in LevelDB (decision 124). */
const VALUE_BYTES_MIN = 3_072
/** The log's syncs wait behind the sync of a value file, so the files are small. */
const VALUE_FILE_BYTES = 8 * 1024 * 1024
/** Sockets and LevelDB may use nine tenths of the limit on open files, and value files half of the rest. */
const OPEN_FILES_FRACTION = 1 / 20
const OPEN_FILES_MAX = 1_024

/** Returns an `OpenStateStore` with custom buffer sizes. The defaults are a resizable write buffer and a 32 MiB block cache. */
export function createLevelStateStore(options: LevelStateStoreOptions = {}): OpenStateStore {
  return Object.assign(
    (directory: string, dirId: string, isFirst = false) => open(directory, dirId, isFirst, options),
    {
      lockDirectory: lockDataDirectory,
      openCopy: (directory: string, dirId: string) =>
        openCopyOf(directory, (copy) => open(copy, dirId, false, options, directory)),
    },
  )
}

/**
 * Opens or creates the LevelDB store in `directory`. Rejects with `DiskError` on a system failure that may be temporary, or with one of
 * these `StorageRefusedError` codes:
 * - `IN_USE`: a process has the store open.
 * - `WRONG_IDS`: the store belongs to another data directory.
 * - `DAMAGED`: the database or its identity is unreadable.
 * - `NEWER_FORMAT`, `READ_ONLY`, `NO_SPACE` or `NO_LOCKS`.
 *
 * Any other damage is reported in the opened store's `damage`, `damagedGroups` and `shortFiles`.
 */
export const openLevelStateStore: OpenStateStore = createLevelStateStore()

/** If `directory` is a copy, `original` has the value files. */
async function open(
  directory: string,
  dirId: string,
  isFirst: boolean,
  options: LevelStateStoreOptions,
  original: string = directory,
): Promise<StateStore> {
  if (isFirst) await deleteIncompleteStore(directory)
  const engine = await openLevelEngine(directory, options)
  try {
    const disk = createRealDisk()
    return await openCheckedStateStore(engine, dirId, {
      disk,
      timers: createRealTimers(),
      directory: path.join(original, VALUES_DIRECTORY),
      valueBytesMin: options.valueBytesMin ?? VALUE_BYTES_MIN,
      fileBytes: options.fileBytes ?? diskLimitsFor(disk.totalBytes(directory)).tableScale * VALUE_FILE_BYTES,
      openFilesMax: Math.min(OPEN_FILES_MAX, OPEN_FILES_FRACTION * openFilesMax()),
    })
  } catch (error) {
    await engine.close()
    throw error
  }
}

/**
 * Deletes the files left by an interrupted first startup. LevelDB does not sync its first manifest, and cannot open the database again if a
 * power loss left that manifest empty.
 *
 * The deletion takes LevelDB's own lock, because a node of an earlier release may have the database open without holding the data
 * directory's lock.
 */
async function deleteIncompleteStore(directory: string): Promise<void> {
  try {
    if ((await nullIfMissing(readdir(directory))) === null) return
    await deleteDatabase(directory)
    await syncDirectory(path.dirname(directory))
  } catch (error) {
    throw classifyDatabaseError(
      `cannot delete the files that an interrupted first start left in ${directory}`,
      error,
    )
  }
}

/**
 * The files that are symlinked instead of copied. Tables are immutable. LOCK is linked so that LevelDB locks the original file and detects
 * a running node, even in another container.
 */
const LINKED = /^LOCK$|\.(?:ldb|sst)$/
/** LevelDB's info log, which the copy does not need. */
const SKIPPED = /^LOG(?:\.old)?$/

/**
 * Opens a LevelDB database without modifying its directory, by using a temporary directory with symlinks to the tables and copies of the
 * other files. Calls `openAt` with the temporary path. Closing the returned object deletes the temporary directory.
 */
async function openCopyOf<Opened extends { close(): Promise<void> }>(
  directory: string,
  openAt: (copy: string) => Promise<Opened>,
): Promise<Opened> {
  const copy = await mkdtempDisposable(path.join(tmpdir(), 'quorate-look-'))
  try {
    for (const entry of (await nullIfMissing(readdir(directory, { withFileTypes: true }))) ?? []) {
      const { name } = entry
      const [from, to] = [path.resolve(directory, name), path.join(copy.path, name)]
      if (LINKED.test(name)) await symlink(from, to)
      else if (entry.isFile() && !SKIPPED.test(name)) await copyFile(from, to)
    }
    const opened = await openAt(copy.path)
    const close = opened.close.bind(opened)
    return Object.assign(opened, {
      close: async () => {
        try {
          await close()
        } finally {
          await copy.remove()
        }
      },
    })
  } catch (error) {
    await copy.remove()
    throw error
  }
}
