// Tells people, and nodes in the same process namespace, which process has a data directory. A killed process leaves no lock behind.
//
// The lock is a file that names its owner: process id, start time of that process, boot of the machine. An owner that no longer runs does
// not hold the lock. Processes that want a stale lock compete for one name, `<lock>.<nonce of the stale one>`, by link(2), which fails if
// the name exists; the winner checks that the lock is still the stale one and renames its own file over it. A process that loses or comes
// late sees another nonce and backs off. Process ids mean nothing across process namespaces (two containers on one volume): there the
// kernel's lock refuses, which storage takes first.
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
  /** Start of the process in clock ticks since boot; null if /proc does not tell. */
  readonly started: string | null
  readonly machineBoot: string | null
  readonly nonce: string
}

/** Takes the lock. Throws `DiskError` `LOCKED` while another owner lives, be it in this process. */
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
  return {
    release: () => {
      if (readOwner(file)?.nonce === own.nonce) fs.unlinkSync(file)
    },
  }
}

/** Returns the process id of the lock's owner if that lives; null if nobody holds the lock, or it cannot be told. */
export function lockHolder(file: string): number | null {
  const owner = readOwner(file)
  return owner !== null && isAlive(owner) ? owner.pid : null
}

function replaceStale(temporary: string, file: string): void {
  const root = readOwner(file)
  let candidate = `${file}.${staleNonce(file, root)}`
  // A process that took over may itself have been killed between its two steps: the next one follows it.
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

/** Removes files of processes that were killed while they took the lock. Only the holder of the lock comes here. */
function removeLeftOvers(file: string): void {
  const directory = path.dirname(file)
  for (const name of fs.readdirSync(directory)) {
    if (!name.startsWith(`${path.basename(file)}.`)) continue
    const owner = readOwner(path.join(directory, name))
    if (owner !== null && !isAlive(owner)) fs.rmSync(path.join(directory, name), { force: true })
  }
}

/** Errors of link(2) on file systems without hard links: exFAT, many over SMB and FUSE. */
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
 * Returns null if there is no such file. A living owner linked its file only when it was whole, so what cannot be parsed outlived a power
 * loss.
 */
function readOwner(file: string): Owner | null {
  let text: string
  let inode: number
  try {
    text = fs.readFileSync(file, 'utf8')
    inode = fs.statSync(file).ino
  } catch (error) {
    if (isError(error) && 'code' in error && error.code === 'ENOENT') return null
    throw error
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
 * Returns field 22 of /proc/PID/stat; the name in field 2 may hold anything, so the fields are counted from its closing bracket. Null for
 * a process that is gone or only waits to be reaped.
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
