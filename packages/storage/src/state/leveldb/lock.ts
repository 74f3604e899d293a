// A kernel file lock on the data directory. It works even across PID namespaces, such as two containers on one volume. Node cannot lock
// files, but LevelDB locks its LOCK file, so an empty database (the guard) is kept open just for that lock. See decision 24 for the
// rationale.
//
// A process id in a file means nothing in another container. `fs-native-extensions` has no binary for musl or 32-bit ARM, and util-linux
// `flock` is missing on macOS and in images without a shell. The lock of `state/` is deleted when a failed first start is cleaned up, and
// a database that does not open is not locked.
//
// Opening a database twice releases the lock. A table of open databases prevents that, unless two threads start in the same milliseconds:
// one is refused, and the other keeps only the two older locks. Two simultaneous *first* starts, one by a release without a guard, are not
// detected.
import { lockHolder, PRIVATE_DIRECTORY_MODE } from '@quorate/runtime'
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { StorageRefusedError } from '../../failure.ts'
import { classifyDatabaseError, openDatabase, type OpenedDatabase } from './database.ts'
import type { DirectoryLock } from '../state-store.ts'

const GUARD = 'guard'
/**
 * The files kept when the guard database is recreated. LOCK must never be deleted, because a lock on an unlinked file excludes no other
 * process.
 */
const KEPT: ReadonlySet<string> = new Set(['LOCK', 'LOG', 'LOG.old'])
/**
 * The maximum number of attempts to take the lock. Two processes that recreate the guard database at the same time can make each other
 * fail, so they retry until one of them succeeds.
 */
const ATTEMPTS_MAX = 20
/** The smallest buffer that LevelDB allows. The database exists only for its lock, and is never written to. */
const BUFFER_BYTES = 64 * 1024

/** Locks the directory. If that fails, nothing has changed. */
export async function lockDataDirectory(directory: string): Promise<DirectoryLock> {
  // Check the lock file first, because it identifies the holder and also detects another thread of this process.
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
    // Only the guard database is damaged. Do not report `DAMAGED`, which could lead an operator to delete healthy data.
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
    // A power loss left a partial database that LevelDB would never open. Deleting its files is safe, because the database is empty and
    // locking needs only LOCK.
    for (const name of await readdir(guard)) if (!KEPT.has(name)) await rm(join(guard, name), { force: true })
  }
}

/**
 * Disables LevelDB's info log by creating a directory at its path. LevelDB rotates that log before it takes the lock, so even a failed lock
 * attempt would change files. With a directory in the way, the rotation fails and LevelDB runs without a log.
 */
async function disableInfoLog(guard: string): Promise<void> {
  await mkdir(join(guard, 'LOG'), { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
  await writeFile(join(guard, 'LOG.old'), '', { flag: 'a' })
}
