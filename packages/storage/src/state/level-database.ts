// The one place where a LevelDB is opened, deleted and closed, and where its errors get a meaning for people.
import { chownAllToParent, isError } from '@quorate/runtime'
import { Level } from 'level'
import { mkdir, stat } from 'node:fs/promises'
import { classifyDiskError, StorageRefusedError } from '../failure.ts'

export interface OpenedDatabase<Database> {
  readonly database: Database
  readonly close: () => Promise<void>
}

interface DatabaseOptions {
  readonly writeBufferSize: number
  readonly cacheSize: number
  readonly maxOpenFiles?: number
  readonly maxFileSize?: number
}

/**
 * Databases that this process has open or is about to open, by device and inode. LevelDB must not be asked for one twice: it opens and
 * closes the file LOCK to refuse, and a process that closes any descriptor of a file loses all its locks on it (fcntl(2)).
 */
const open = new Set<string>()

/** Opens or creates a database. `Database` is the part of ClassicLevel that the caller uses. */
export async function openDatabase<Database>(
  directory: string,
  options: DatabaseOptions,
): Promise<OpenedDatabase<Database>> {
  await mkdir(directory, { recursive: true })
  const inodeKey = await markOpen(directory)
  const database = new Level<Uint8Array, Uint8Array>(directory, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    compression: false,
    ...options,
  })
  try {
    await database.open()
  } catch (error) {
    open.delete(inodeKey)
    throw error
  } finally {
    // The next process may be another user's, also if this one is killed: of what LevelDB makes until then, it only has to read.
    chownAllToParent(directory)
  }
  return {
    database: database as unknown as Database,
    close: async () => {
      await database.close()
      chownAllToParent(directory)
      open.delete(inodeKey)
    },
  }
}

/** In Node `Level` is ClassicLevel, but its types only show what browsers have too. */
const { destroy } = Level as unknown as { readonly destroy: (directory: string) => Promise<void> }

/** Deletes the files of a LevelDB in a directory, under its own lock. */
export async function deleteDatabase(directory: string): Promise<void> {
  const inodeKey = await markOpen(directory)
  try {
    await destroy(directory)
  } finally {
    open.delete(inodeKey)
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

/** Returns the error for a database that could not be opened or deleted. It is damage only if no failure of the system explains it. */
export function classifyDatabaseError(what: string, error: unknown): unknown {
  if (error instanceof StorageRefusedError) return error
  const cause = isError(error) && error.cause !== undefined ? error.cause : error
  const message = `${what}: ${String(cause)}`
  const refusal = classifyDiskError(cause, message)
  return refusal === cause ? new StorageRefusedError('DAMAGED', message, { cause }) : refusal
}
