// The file system of this machine (`Disk` over node:fs).
import fs from 'node:fs'
import path from 'node:path'
import { type AsyncDisk, DiskError, type DiskFile, type ReadableFile } from '../disk.ts'
import { FileReadQueue } from './file-read-queue.ts'
import { checkLockCovering, takeLock } from './lock-file.ts'
import { chownToParent } from './owner.ts'
import { makePrivate, PRIVATE_DIRECTORY_MODE, PRIVATE_FILE_MODE } from './permissions.ts'
import { systemErrorCode } from './system-error.ts'
import { threadPoolSize, usesLibuv } from './thread-pool.ts'
import { walkDirectory } from './walk-directory.ts'

/**
 * The real disk. Every failure is a `DiskError` with the system error code. Only the owner can read new files and directories.
 *
 * `write` runs on this thread, while `datasync` and `writeZeros` run in libuv's thread pool. In measurements, this was faster
 * than writing and syncing in the pool, doing both on this thread, or using O_DSYNC.
 */
export function createRealDisk(): AsyncDisk {
  return {
    create: (file) => {
      const made = realFile(changeable(file), 'wx+')
      chownToParent(file)
      return made
    },
    open: (file) => realFile(file, 'r+'),
    writeNewFile,
    openForReading,
    exists: (file) => guarded('stat', file, () => exists(file)),
    list: (directory) => guarded('list', directory, () => fs.readdirSync(directory).toSorted()),
    makeDirectory,
    makePrivate,
    rename: (from, to) => guarded('rename', from, () => fs.renameSync(from, changeable(to))),
    replace: (from, to) => completed('rename', from, (done) => fs.rename(from, changeable(to), done)),
    unlink: (file) => guarded('unlink', file, () => fs.unlinkSync(changeable(file))),
    remove: (file) => completed('unlink', file, (done) => fs.unlink(changeable(file), done)),
    syncDirectory,
    freeBytes: (directory) => bytesOf(directory, 'bavail'),
    totalBytes: (directory) => bytesOf(directory, 'blocks'),
    walk: walkDirectory,
    lock: (file) => guarded('lock', file, () => takeLock(file)),
  }
}

/** Returns the path, or throws if its directory is no longer the one that this process locked. */
function changeable(file: string): string {
  checkLockCovering(file)
  return file
}

/** Avoids `existsSync`, which also reports a file as missing when the lookup fails, for example on an unresponsive network mount. */
function exists(file: string): boolean {
  try {
    fs.statSync(file)
    return true
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes(systemErrorCode(error) ?? '')) return false
    throw error
  }
}

/** Creates the directory and its parents, and syncs the parent of each new directory, so that callers need not know which were missing. */
function makeDirectory(directory: string): void {
  guarded('mkdir', directory, () => {
    const target = path.resolve(directory)
    const first = fs.mkdirSync(target, { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
    if (first === undefined) return
    const stop = path.dirname(path.resolve(first))
    const made: string[] = []
    for (let one = target; one !== stop; one = path.dirname(one)) made.unshift(one)
    for (const one of made) {
      // Work from the top down, so that each directory inherits its parent's owner.
      chownToParent(one)
      syncNow(path.dirname(one))
    }
  })
}

function syncNow(directory: string): void {
  const descriptor = fs.openSync(directory, 'r')
  try {
    fs.fsyncSync(descriptor)
  } finally {
    fs.closeSync(descriptor)
  }
}

async function syncDirectory(directory: string): Promise<void> {
  const descriptor = guarded('open', directory, () => fs.openSync(directory, 'r'))
  try {
    await completed('fsync', directory, (done) => fs.fsync(descriptor, done))
  } finally {
    fs.closeSync(descriptor)
  }
}

function realFile(file: string, flags: string): DiskFile {
  const descriptor = guarded('open', file, () => fs.openSync(file, flags, PRIVATE_FILE_MODE))
  let working = 0
  let closing = false
  const closeIfIdle = (): void => {
    if (closing && working === 0) guarded('close', file, () => fs.closeSync(descriptor))
  }
  // `close` waits for pending thread pool operations. Otherwise the descriptor could be reused for another file before they run.
  const leavePool = (): void => {
    working -= 1
    closeIfIdle()
  }
  const inPool = (work: Promise<void>): Promise<void> => {
    working += 1
    return work.then(leavePool, (error: unknown) => {
      leavePool()
      throw error
    })
  }
  return {
    size: () => guarded('stat', file, () => fs.fstatSync(descriptor).size),
    write: (buffers, position) => guarded('write', file, () => writeAll(descriptor, buffers, position)),
    read: (position, length, memory) =>
      guarded('read', file, () => readAll(descriptor, position, length, memory)),
    writeZeros: (position, length) => inPool(writeZeros(descriptor, file, position, length)),
    datasync: () => inPool(completed('fdatasync', file, (done) => fs.fdatasync(descriptor, done))),
    close: () => {
      if (closing) return
      closing = true
      closeIfIdle()
    },
  }
}

async function writeNewFile(file: string, bytes: Uint8Array): Promise<void> {
  const descriptor = await openInPool(changeable(file), 'wx')
  try {
    chownToParent(file)
    for (let at = 0; at < bytes.length;) at += await writeSome(descriptor, file, bytes.subarray(at), at)
    await completed('fdatasync', file, (done) => fs.fdatasync(descriptor, done))
  } finally {
    await completed('close', file, (done) => fs.close(descriptor, done))
  }
}

/** All disks share one queue, as they share libuv's pool. */
let readQueue: FileReadQueue | undefined

/**
 * The first read that runs in the pool opens the file. If every read had to wait for that, a node with more value files than descriptors
 * would read only as fast as the pool opens them: one file for each thread and turn of the event loop.
 */
async function openForReading(file: string): Promise<ReadableFile> {
  const queue = (readQueue ??= new FileReadQueue(threadPoolSize()))
  let descriptor: number | undefined
  let opening: Promise<number> | undefined
  const open = async (): Promise<number> => {
    try {
      return (descriptor = await openInPool(file, 'r'))
    } finally {
      opening = undefined
    }
  }
  return {
    read: async (buffers, position) => {
      const length = buffers.reduce((sum, buffer) => sum + buffer.length, 0)
      const inPool = (): Promise<number> =>
        descriptor === undefined
          ? (opening ??= open()).then(inPool)
          : readInPool(descriptor, file, buffers, position)
      const lent = usesLibuv ? descriptor : undefined
      const answer = await queue.run({ file: lent ?? file, position, length }, inPool)
      return typeof answer === 'number' ? answer : scatter(answer, buffers)
    },
    close: () =>
      completed('close', file, (done) => (descriptor === undefined ? done() : fs.close(descriptor, done))),
  }
}

function readInPool(
  descriptor: number,
  file: string,
  buffers: readonly Uint8Array[],
  position: number,
): Promise<number> {
  return new Promise((resolve, reject) => {
    const readRest = (filled: number, rest: readonly Uint8Array[]): void =>
      fs.readv(descriptor, rest, position + filled, (error, count) => {
        if (error) return reject(diskError('read', file, error))
        const unfilled = withoutFirstBytes(rest, count)
        if (count === 0 || unfilled.length === 0) resolve(filled + count)
        else readRest(filled + count, unfilled)
      })
    readRest(0, buffers)
  })
}

/** Fills the buffers in order, and returns the number of bytes. */
function scatter(bytes: ArrayBuffer, buffers: readonly Uint8Array[]): number {
  let at = 0
  for (const buffer of buffers) {
    buffer.set(new Uint8Array(bytes, at, buffer.length))
    at += buffer.length
  }
  return at
}

function withoutFirstBytes(buffers: readonly Uint8Array[], count: number): Uint8Array[] {
  const rest: Uint8Array[] = []
  let skip = count
  for (const buffer of buffers) {
    if (skip < buffer.length) rest.push(buffer.subarray(skip))
    skip = Math.max(0, skip - buffer.length)
  }
  return rest
}

function openInPool(file: string, flags: string): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.open(file, flags, PRIVATE_FILE_MODE, (error, descriptor) =>
      error ? reject(diskError('open', file, error)) : resolve(descriptor),
    )
  })
}

function writeAll(descriptor: number, buffers: readonly Uint8Array[], position: number): void {
  // One call usually writes all buffers. The loop writes a single buffer, or the rest after a short write.
  let at = buffers.length > 1 ? position + fs.writevSync(descriptor, buffers, position) : position
  let end = position
  for (const buffer of buffers) {
    end += buffer.length
    while (at < end) {
      const written = fs.writeSync(descriptor, buffer, buffer.length - (end - at), end - at, at)
      if (written === 0) throw new DiskError('EIO', 'write failed: 0 bytes written')
      at += written
    }
  }
}

/** Never written to. A buffer for each call would be as much garbage as the file is long, and start several full garbage collections. */
let zeros = new Uint8Array(0)

async function writeZeros(descriptor: number, file: string, position: number, length: number): Promise<void> {
  if (zeros.length < length) zeros = new Uint8Array(length)
  for (let at = 0; at < length;)
    at += await writeSome(descriptor, file, zeros.subarray(at, length), position + at)
}

/** Writes in libuv's thread pool. Resolves with the number of bytes written, which is at least 1. */
function writeSome(descriptor: number, file: string, bytes: Uint8Array, position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.write(descriptor, bytes, 0, bytes.length, position, (error, written) => {
      if (error) reject(diskError('write', file, error))
      else if (written === 0) reject(new DiskError('EIO', `write ${file}: 0 bytes written`))
      else resolve(written)
    })
  })
}

function readAll(descriptor: number, position: number, length: number, memory?: Uint8Array): Uint8Array {
  const bytes = memory !== undefined && memory.length >= length ? memory : Buffer.allocUnsafeSlow(length)
  let filled = 0
  while (filled < length) {
    const count = fs.readSync(descriptor, bytes, filled, length - filled, position + filled)
    if (count === 0) break
    filled += count
  }
  return bytes.subarray(0, filled)
}

function completed(
  what: string,
  file: string,
  start: (done: (error?: Error | null) => void) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    // On success Node passes null to the callback, but Deno passes nothing.
    start((error) => (error ? reject(diskError(what, file, error)) : resolve()))
  })
}

/** POSIX counts in blocks of `frsize`, while `bsize` may be the size of a transfer (1 MiB on virtiofs). */
function bytesOf(directory: string, count: 'bavail' | 'blocks'): number {
  const stats = guarded('statfs', directory, () => fs.statfsSync(directory))
  return stats[count] * stats.frsize
}

function guarded<Result>(what: string, file: string, run: () => Result): Result {
  try {
    return run()
  } catch (error) {
    throw diskError(what, file, error)
  }
}

function diskError(what: string, file: string, error: unknown): DiskError {
  if (error instanceof DiskError) return error
  const code = systemErrorCode(error) ?? 'UNKNOWN'
  const text = String(error).replaceAll(/Unknown system error -\d+/g, code)
  return new DiskError(code, `${what} ${file}: ${text}`, { cause: error })
}
