// The kernel's lock of a data directory. It keeps processes apart whose ids mean nothing to each other, as in two containers on one
// volume. Node cannot lock files, but LevelDB locks its file LOCK. So a database that holds nothing is kept open for its lock alone:
// decision 24 says why, and what this lock cannot do.
import { lockHolder } from '@quorate/runtime'
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { StorageRefusedError } from '../failure.ts'
import { classifyDatabaseError, openDatabase, type OpenedDatabase } from './level-database.ts'
import type { DirectoryLock } from './state-store.ts'

const GUARD = 'guard'
/** LOCK is never removed: a lock on a file that lost its name keeps nobody out. */
const KEPT: ReadonlySet<string> = new Set(['LOCK', 'LOG', 'LOG.old'])
/** Two processes that make the database anew at the same moment disturb each other, until one has the lock. */
const ATTEMPTS_MAX = 20
/** LevelDB's minimum, as nothing is ever written. */
const BUFFER_BYTES = 64 * 1024

/** Locks the directory. If that fails, nothing has changed. */
export async function lockDataDirectory(directory: string): Promise<DirectoryLock> {
  // This comes first, as it tells who holds the directory, and also finds another thread of this process.
  throwIfLocked(directory)
  const guard = join(directory, GUARD)
  try {
    await disableInfoLog(guard)
    const { close } = await openGuard(guard)
    return { release: close }
  } catch (error) {
    const refusal = classifyDatabaseError(`${guard} cannot be locked`, error)
    if (!(refusal instanceof StorageRefusedError)) throw refusal
    if (refusal.code === 'IN_USE') {
      throwIfLocked(directory)
      throw inUse(directory, 'a process that has just started, or runs in another container or machine')
    }
    // The guard is damaged, not the data, and the error must not say so: nobody shall delete the data.
    throw refusal.code === 'DAMAGED'
      ? new StorageRefusedError('NO_LOCKS', refusal.message, { cause: error })
      : refusal
  }
}

function throwIfLocked(directory: string): void {
  const holder = lockHolder(join(directory, 'lock'))
  if (holder !== null) throw inUse(directory, `process ${holder}`)
}

function inUse(directory: string, holder: string): StorageRefusedError {
  return new StorageRefusedError('IN_USE', `${directory} is held by ${holder}`)
}

async function openGuard(guard: string): Promise<OpenedDatabase<unknown>> {
  const options = { writeBufferSize: BUFFER_BYTES, cacheSize: BUFFER_BYTES }
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await openDatabase(guard, options)
    } catch (error) {
      const refusal = classifyDatabaseError('', error)
      const isTorn = refusal instanceof StorageRefusedError && refusal.code === 'DAMAGED'
      if (!isTorn || attempt === ATTEMPTS_MAX) throw error
    }
    // A power loss has left half of the database, which LevelDB would refuse for ever. The database holds nothing, and its lock needs
    // LOCK alone.
    for (const name of await readdir(guard)) if (!KEPT.has(name)) await rm(join(guard, name), { force: true })
  }
}

/**
 * Puts a directory in the place of LevelDB's text log. LevelDB renames that log and begins another one before it asks for the lock, even
 * if another process holds it. It can do neither with a directory, and works without a log.
 */
async function disableInfoLog(guard: string): Promise<void> {
  await mkdir(join(guard, 'LOG'), { recursive: true })
  await writeFile(join(guard, 'LOG.old'), '', { flag: 'a' })
}
