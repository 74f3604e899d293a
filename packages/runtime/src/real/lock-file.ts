// A lock file that shows operators, and nodes in the same PID namespace, which process is using a data directory.
//
// The file identifies its owner by process id, process start time and boot id. The lock is stale if that owner is no longer running, so a
// killed process does not leave the directory locked. A stale lock is taken over as follows:
//
// 1. Processes race to create `<lock>.<nonce of the stale lock>` with link(2), which fails if the name exists.
// 2. The winner checks that the stale lock is still in place, and renames its own file over it.
// 3. A process that loses or arrives late sees a different nonce and backs off.
//
// Process ids are meaningless across PID namespaces (two containers on one volume). That case is covered by the kernel's file lock, which
// the storage layer takes first.
import { isError } from '../errors.ts'
import crypto from 'node:crypto'
import fs from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { DiskError, type DiskLock } from '../disk.ts'
import { machineBoot } from './machine-boot.ts'
import { chownToParent } from './owner.ts'
import { systemErrorCode } from './system-error.ts'

interface Owner {
  readonly pid: number
  /** The process's start time, in clock ticks since boot. Null if /proc does not provide it. */
  readonly started: string | null
  readonly machineBoot: string | null
  readonly nonce: string
}

/** The locks that this thread has taken and not released, by the absolute path of their directory with a separator at its end. */
const taken = new Map<string, { readonly file: string; readonly nonce: string }>()

/** Takes the lock. Throws `DiskError` with code `LOCKED` if a running process holds the lock, including this process. */
export function takeLock(file: string): DiskLock {
  const own: Owner = {
    pid: process.pid,
    started: startTimeOf(process.pid),
    machineBoot: machineBoot(),
    nonce: crypto.randomBytes(8).toString('hex'),
  }
  const temporary = `${file}.new-${own.nonce}`
  fs.writeFileSync(temporary, `${JSON.stringify(own)}\n`, { flag: 'wx' })
  chownToParent(temporary)
  try {
    if (!tryLink(temporary, file)) replaceStale(temporary, file)
  } finally {
    fs.rmSync(temporary, { force: true })
  }
  removeLeftOvers(file)
  const directory = path.join(path.resolve(file, '..'), path.sep)
  taken.set(directory, { file: path.resolve(file), nonce: own.nonce })
  return {
    release: () => {
      if (taken.get(directory)?.nonce === own.nonce) taken.delete(directory)
      if (readOwner(file)?.nonce === own.nonce) fs.unlinkSync(file)
    },
  }
}

/**
 * Throws a `DiskError` with code `LOCKED` if `target` is in a directory whose lock this thread has lost. A lock is deleted with its
 * directory, and files are created and removed by path, so the former holder would damage a new directory at the same path.
 */
export function checkLockCovering(target: string): void {
  const absolute = path.resolve(target)
  for (const [directory, { file, nonce }] of taken)
    if (absolute.startsWith(directory) && isLost(file, nonce))
      throw new DiskError(
        'LOCKED',
        `${file} was deleted or replaced while this process was using its directory`,
      )
}

/** A failed read proves nothing. For example, a process without free descriptors must still be able to remove files. */
function isLost(file: string, nonce: string): boolean {
  try {
    return readOwner(file)?.nonce !== nonce
  } catch {
    return false
  }
}

/** Returns the id of the running process that holds the lock. Returns null if the lock is free or its owner cannot be determined. */
export function lockHolder(file: string): number | null {
  const owner = readOwner(file)
  return owner !== null && isAlive(owner) ? owner.pid : null
}

function replaceStale(temporary: string, file: string): void {
  const root = readOwner(file)
  let candidate = `${file}.${staleNonce(file, root)}`
  // An earlier process may have been killed during its own takeover, between link and rename. If so, retry with that process's nonce.
  while (!tryLink(temporary, candidate)) candidate = `${file}.${staleNonce(file, readOwner(candidate))}`
  if (readOwner(file)?.nonce !== root?.nonce) {
    fs.rmSync(candidate, { force: true })
    throw locked(file, readOwner(file))
  }
  fs.renameSync(candidate, file)
}

function staleNonce(file: string, owner: Owner | null): string {
  if (owner === null || isAlive(owner)) throw locked(file, owner)
  return owner.nonce
}

/** Removes files left by processes that were killed while taking the lock. Only the lock holder calls this function. */
function removeLeftOvers(file: string): void {
  const directory = path.dirname(file)
  for (const name of fs.readdirSync(directory)) {
    if (!name.startsWith(`${path.basename(file)}.`)) continue
    const owner = readOwner(path.join(directory, name))
    if (owner !== null && !isAlive(owner)) fs.rmSync(path.join(directory, name), { force: true })
  }
}

/** The errors that link(2) returns on file systems without hard links, such as exFAT and many SMB and FUSE mounts. */
const NO_LINKS: readonly (string | null)[] = ['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS']

function tryLink(from: string, to: string): boolean {
  try {
    fs.linkSync(from, to)
    return true
  } catch (error) {
    const code = systemErrorCode(error)
    if (code === 'EEXIST') return false
    if (!NO_LINKS.includes(code)) throw error
    throw new DiskError(
      'ENOLCK',
      `the file system of ${to} does not support hard links, which the lock file requires`,
      {
        cause: error,
      },
    )
  }
}

/**
 * Returns null if the file does not exist. An owner links its file only after writing it completely, so an unparsable file must be left
 * over from a power loss.
 */
function readOwner(file: string): Owner | null {
  let text: string
  let inode: number
  try {
    text = fs.readFileSync(file, 'utf8')
    inode = fs.statSync(file).ino
  } catch (error) {
    const code = systemErrorCode(error)
    if (code === 'ENOENT') return null
    // The error of a failed `read` has no path.
    throw code === null ? error : new DiskError(code, `read ${file}: ${String(error)}`, { cause: error })
  }
  return parseOwner(text) ?? { pid: 0, started: null, machineBoot: 'unreadable', nonce: inode.toString(16) }
}

function parseOwner(text: string): Owner | null {
  try {
    const owner: unknown = JSON.parse(text)
    if (typeof owner !== 'object' || owner === null) return null
    const { pid, started, machineBoot: boot, nonce } = owner as Record<string, unknown>
    if (typeof pid !== 'number' || typeof nonce !== 'string' || !/^[0-9a-f]+$/.test(nonce)) return null
    return {
      pid,
      nonce,
      started: typeof started === 'string' ? started : null,
      machineBoot: typeof boot === 'string' ? boot : null,
    }
  } catch {
    return null
  }
}

function isAlive(owner: Owner): boolean {
  if (owner.machineBoot !== machineBoot()) return false
  const started = startTimeOf(owner.pid)
  if (started !== null || owner.started !== null) return started === owner.started
  try {
    process.kill(owner.pid, 0)
    return true
  } catch (error) {
    return isError(error) && 'code' in error && error.code === 'EPERM'
  }
}

/**
 * Returns the start time, which is field 22 of /proc/PID/stat, or null if the process has exited or is a zombie. The name in field 2 may
 * contain any character, so fields are counted from its closing parenthesis.
 */
function startTimeOf(pid: number): string | null {
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, 'utf8')
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    return fields[0] === 'Z' || fields[0] === 'X' ? null : (fields[19] ?? null)
  } catch {
    return null
  }
}

function locked(file: string, owner: Owner | null): DiskError {
  const who = owner === null ? 'an unknown process' : `process ${owner.pid}`
  return new DiskError('LOCKED', `${file} is held by ${who}`)
}
