// Opens, closes and deletes LevelDB databases, and translates their errors for operators. No other module does so directly.
import { chownAllToParent, DiskError, isError, messageOf, PRIVATE_DIRECTORY_MODE } from '@quorate/runtime'
import type { Level as LevelClass } from 'level'
import { mkdir, stat } from 'node:fs/promises'
import { classifyDiskError, StorageRefusedError } from '../../failure.ts'

export interface OpenedDatabase<Database> {
  readonly database: Database
  /** Closes the database and opens it again. Its iterators and snapshots end, but unwritten batches of `LevelBatches` stay valid. */
  readonly reopen: () => Promise<void>
  readonly close: () => Promise<void>
}

interface DatabaseOptions {
  readonly writeBufferSize: number
  readonly cacheSize: number
  readonly maxOpenFiles?: number
  readonly maxFileSize?: number
}

/**
 * The databases that this process has open or is opening, by device and inode. Opening one twice must be refused before LevelDB is called.
 * LevelDB would refuse too, but it first opens and closes the LOCK file, and closing any descriptor of a file releases all of the process's
 * locks on that file (fcntl(2)).
 */
const open = new Set<string>()

/** Opens or creates a database. `Database` is the part of ClassicLevel that the caller uses. */
export async function openDatabase<Database>(
  directory: string,
  options: DatabaseOptions,
): Promise<OpenedDatabase<Database>> {
  const Level = await loadLevel()
  await mkdir(directory, { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
  const inodeKey = await markOpen(directory)
  const database = new Level<Uint8Array, Uint8Array>(directory, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    // Snappy would also compress a table's index, which the check of tables in earlier releases cannot read, and so prevent a rollback.
    // Blocks keep their default size: 64 KiB would save a fifth to a third of a flush's CPU time, but a store that is larger than memory
    // would read more for each look-up.
    compression: false,
    ...options,
  })
  try {
    await database.open()
  } catch (error) {
    open.delete(inodeKey)
    throw error
  } finally {
    // Fix the files' ownership now, because this process may be killed and the next one may run as another user. Files that LevelDB creates
    // later are not a problem, because that user only needs to read them.
    chownAllToParent(directory)
  }
  return {
    database: database as unknown as Database,
    reopen: async () => {
      await database.close()
      await database.open({ createIfMissing: false })
    },
    close: async () => {
      await database.close()
      chownAllToParent(directory)
      open.delete(inodeKey)
    },
  }
}

/** Deletes the LevelDB database in a directory. LevelDB holds its own lock while doing so. */
export async function deleteDatabase(directory: string): Promise<void> {
  // In Node, `Level` is ClassicLevel, but its type declarations include only the API that browsers also support.
  const { destroy } = (await loadLevel()) as unknown as {
    readonly destroy: (directory: string) => Promise<void>
  }
  const inodeKey = await markOpen(directory)
  try {
    await destroy(directory)
  } finally {
    open.delete(inodeKey)
  }
}

/** Signals a broken installation. It must never be reported as damaged data, or an operator would delete a healthy directory. */
class LevelLoadError extends Error {}

const INSTALL_ADVICE =
  'A node needs this optional dependency, which npm leaves out if it cannot compile it: install Python, make and a C++ compiler, ' +
  'and then install Quorate again, without --omit=optional and --ignore-scripts'

/** Loads the native module at its first use, so that a node in memory runs without it. */
async function loadLevel(): Promise<typeof LevelClass> {
  try {
    return (await import('level')).Level
  } catch (error) {
    // The further lines of Node's message list the importing modules.
    const [reason] = messageOf(error).trim().split('\n')
    throw new LevelLoadError(`cannot load classic-level: ${reason}. ${INSTALL_ADVICE}`, { cause: error })
  }
}

async function markOpen(directory: string): Promise<string> {
  const { dev, ino } = await stat(directory, { bigint: true })
  const inodeKey = `${dev}:${ino}`
  if (open.has(inodeKey))
    throw new StorageRefusedError('IN_USE', `${directory} is already open in this process`)
  open.add(inodeKey)
  return inodeKey
}

/** Classifies a failure to open or delete a database. The failure is reported as `DAMAGED` only if no system error explains it. */
export function classifyDatabaseError(what: string, error: unknown): unknown {
  if (error instanceof StorageRefusedError || error instanceof LevelLoadError) return error
  // LevelDB's wrapper has the reason in its cause, whereas a `DiskError` adds the path to its cause.
  const cause = isError(error) && !(error instanceof DiskError) ? (error.cause ?? error) : error
  const message = `${what}: ${String(cause)}`
  const refusal = classifyDiskError(cause, message)
  return refusal === cause ? new StorageRefusedError('DAMAGED', message, { cause }) : refusal
}
