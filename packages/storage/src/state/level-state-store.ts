// The state store of a real node: the checked rows over LevelDB.
import { copyFile, mkdtemp, readdir, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { openCheckedStateStore } from './checked-state-store.ts'
import { classifyDatabaseError, deleteDatabase } from './level-database.ts'
import { type LevelEngineOptions, openLevelEngine } from './level-engine.ts'
import { nullIfMissing, syncDirectory } from './level-files.ts'
import { lockDataDirectory } from './level-lock.ts'
import type { OpenStateStore, StateStore } from './state-store.ts'

export type LevelStateStoreOptions = LevelEngineOptions

/** Returns an `OpenStateStore` with other buffers than the defaults (write buffer 16 MiB, block cache 32 MiB). */
export function createLevelStateStore(options: LevelStateStoreOptions = {}): OpenStateStore {
  return Object.assign(
    (directory: string, dirId: string, isFirst = false) => open(directory, dirId, isFirst, options),
    {
      lockDirectory: lockDataDirectory,
      openCopy: (directory: string, dirId: string) =>
        openCopyOf(directory, (copy) => open(copy, dirId, false, options)),
    },
  )
}

/**
 * Opens or creates the LevelDB in `directory`. Rejects with `StorageRefusedError`: `IN_USE` (a process has it open), `WRONG_IDS` (another
 * data directory's), `NEWER_FORMAT`, `DAMAGED` (LevelDB or the identity cannot be read), `READ_ONLY`, `NO_SPACE`, `NO_LOCKS`; or with
 * `DiskError` if the system cannot serve it now. Further damage shows in the store's `damage` and `damagedGroups`.
 */
export const openLevelStateStore: OpenStateStore = createLevelStateStore()

async function open(
  directory: string,
  dirId: string,
  isFirst: boolean,
  options: LevelStateStoreOptions,
): Promise<StateStore> {
  if (isFirst) await deleteIncompleteStore(directory)
  const engine = await openLevelEngine(directory, options)
  try {
    return await openCheckedStateStore(engine, dirId)
  } catch (error) {
    await engine.close()
    throw error
  }
}

/**
 * Deletes the remains of a first start that was cut off: LevelDB does not sync the first manifest that it makes, and refuses the
 * directory for ever if a power loss has left it empty. This process holds the lock of the data directory, and LevelDB deletes under its
 * own: a node of an earlier release may have the database open.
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

/** LevelDB never changes a table. It locks the file that a link leads to, so that a node which runs is found, also in another container. */
const LINKED = /^LOCK$|\.(?:ldb|sst)$/
/** LevelDB's text log. */
const SKIPPED = /^LOG(?:\.old)?$/

/**
 * Opens a LevelDB without a change in its directory: in a temporary one, which has links to the tables and copies of the rest. Calls
 * `openAt` with the path of the copy, which is deleted when what it resolves with is closed.
 */
async function openCopyOf<Opened extends { close(): Promise<void> }>(
  directory: string,
  openAt: (copy: string) => Promise<Opened>,
): Promise<Opened> {
  const copy = await mkdtemp(path.join(tmpdir(), 'quorate-look-'))
  const remove = (): Promise<void> => rm(copy, { recursive: true, force: true })
  try {
    for (const entry of (await nullIfMissing(readdir(directory, { withFileTypes: true }))) ?? []) {
      const { name } = entry
      const [from, to] = [path.resolve(directory, name), path.join(copy, name)]
      if (LINKED.test(name)) await symlink(from, to)
      else if (entry.isFile() && !SKIPPED.test(name)) await copyFile(from, to)
    }
    const opened = await openAt(copy)
    const close = opened.close.bind(opened)
    return Object.assign(opened, {
      close: async () => {
        try {
          await close()
        } finally {
          await remove()
        }
      },
    })
  } catch (error) {
    await remove()
    throw error
  }
}
