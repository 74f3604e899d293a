// Verifies LevelDB's files before LevelDB opens them, and syncs their directory when LevelDB does not do so itself.
import { open, readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate } from 'node:timers'
import { DiskError, systemErrorCode } from '@quorate/runtime'
import { StorageRefusedError } from '../../failure.ts'
import { type Manifest, parseManifest } from './manifest.ts'
import { tableDamage } from './table.ts'
import { readInto } from './read-into.ts'

/** The name of a table or a log of LevelDB, but not of the `._NAME` that macOS may leave beside it. */
const DATA_FILE_NAME = /^\d+\.(?:ldb|sst|log)$/
const LOG_NAME = /^\d+\.log$/

export function endOfTurn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve)
  })
}

/**
 * Returns the name of the current manifest, or null if there is no database yet. LevelDB creates a new manifest each time it opens the
 * database.
 */
export async function currentManifest(directory: string): Promise<string | null> {
  return (await readText(join(directory, 'CURRENT')))?.trimEnd() ?? null
}

/** Returns null if the file is missing. */
export function readText(file: string): Promise<string | null> {
  return withPath(file, nullIfMissing(readFile(file, 'utf8')))
}

/** Returns the current manifest, or null if there is no database yet. */
export async function readManifest(directory: string): Promise<Manifest | null> {
  const name = await currentManifest(directory)
  if (name === null) return null
  const file = join(directory, name)
  return withPath(file, nullIfMissing(parseManifest(file)))
}

/**
 * Verifies the tables listed in the manifest, and describes the first damage found. Returns null if all are intact or there is no database
 * yet.
 */
export async function verifyTables(directory: string): Promise<string | null> {
  const memory = new ReusableFileBuffer()
  for (const { number } of (await readManifest(directory))?.tables ?? []) {
    const name = fileNumber(number)
    const file =
      (await nullIfMissing(memory.read(join(directory, `${name}.ldb`)))) ??
      (await nullIfMissing(memory.read(join(directory, `${name}.sst`))))
    const damage = file && (await tableDamage(file, endOfTurn))
    if (damage !== null) return `table ${name}.ldb: ${damage}`
  }
  return null
}

/**
 * Returns null if the file is missing, because a compaction may have removed it. If a required file is missing, LevelDB reports that
 * itself.
 */
export async function nullIfMissing<Found>(read: Promise<Found>): Promise<Found | null> {
  try {
    return await read
  } catch (error) {
    if (['ENOENT', 'EISDIR', 'ENOTDIR', 'ERR_INVALID_ARG_VALUE'].includes(String(errorCode(error))))
      return null
    throw error
  }
}

export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}

/**
 * Checks the files before LevelDB opens them, because opening rewrites the manifest and deletes the logs. If CURRENT is missing, LevelDB
 * would silently start an empty database. It would also skip a log that is missing or unreadable, and ignore that log ever after. A corrupt
 * byte in a table could crash the process with a C++ assertion at every startup.
 */
export async function checkDatabaseFiles(directory: string): Promise<void> {
  const names = (await nullIfMissing(readdir(directory))) ?? []
  const damage = (await checkManifest(directory, names)) ?? (await verifyTables(directory))
  if (damage !== null) throw new StorageRefusedError('DAMAGED', `${directory}: ${damage}`)
  const memory = new ReusableFileBuffer()
  for (const name of names) if (LOG_NAME.test(name)) await nullIfMissing(memory.read(join(directory, name)))
}

/** Follows CURRENT to the manifest, and the manifest to its log. Describes the first fault, or returns null. */
async function checkManifest(directory: string, names: readonly string[]): Promise<string | null> {
  const name = await currentManifest(directory)
  if (name === null)
    return names.some((one) => DATA_FILE_NAME.test(one))
      ? 'there are tables or logs but no CURRENT file'
      : null
  const manifest = await readManifest(directory)
  if (manifest === null) return `CURRENT names the manifest ${JSON.stringify(name)}, which is missing`
  const log = `${fileNumber(manifest.logNumber)}.log`
  if (manifest.logNumber === 0 || (await exists(join(directory, log)))) return null
  // An older record of the manifest names a log that LevelDB has deleted since.
  if (!manifest.isIntact) return `${name} is short or damaged`
  return `${log} is missing, or ${name} is short. Complete the directory and start again. If the log is really lost, create it as an empty file`
}

/** Names the manifest if it may be the reason why the database does not open, because LevelDB's own message does not. */
export async function suspectManifest(directory: string): Promise<string | null> {
  const manifest = await readManifest(directory)
  return manifest === null || (manifest.isIntact && manifest.logNumber > 0)
    ? null
    : currentManifest(directory)
}

async function exists(file: string): Promise<boolean> {
  return (await nullIfMissing(stat(file))) !== null
}

function fileNumber(number: number): string {
  return String(number).padStart(6, '0')
}

/** Adds the path to a system error, because the error of a failed `read` has none. */
async function withPath<Result>(file: string, read: Promise<Result>): Promise<Result> {
  try {
    return await read
  } catch (error) {
    const code = systemErrorCode(error)
    throw code === null ? error : new DiskError(code, `read ${file}: ${String(error)}`, { cause: error })
  }
}

export function errorCode(error: unknown): unknown {
  return typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined
}

/** A buffer that is reused to read one file after another, because allocating a buffer per file would cost more than reading it. */
class ReusableFileBuffer {
  #memory: Buffer = Buffer.alloc(0)

  /** Reads the whole file. The result is a view of the buffer, valid only until the next read. */
  async read(path: string): Promise<Buffer> {
    const file = await open(path)
    try {
      const { size } = await file.stat()
      if (size > this.#memory.length) this.#memory = Buffer.allocUnsafeSlow(size)
      return await withPath(path, readInto(file, this.#memory.subarray(0, size), 0))
    } finally {
      await file.close()
    }
  }
}
