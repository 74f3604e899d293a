// Verifies LevelDB's files before LevelDB opens them, and syncs their directory when LevelDB does not do so itself.
import { open, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate } from 'node:timers'
import { StorageRefusedError } from '../failure.ts'
import { type Manifest, parseManifest } from './level-manifest.ts'
import { tableDamage } from './level-table.ts'
import { readInto } from './read-into.ts'

/** The name of a table or a log of LevelDB, but not of the `._NAME` that macOS may leave beside it. */
const DATA_FILE_NAME = /^\d+\.(?:ldb|sst|log)$/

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
  const current = await nullIfMissing(readFile(join(directory, 'CURRENT'), 'utf8'))
  return current?.trimEnd() ?? null
}

/** Returns the current manifest, or null if there is no database yet. */
export async function readManifest(directory: string): Promise<Manifest | null> {
  const name = await currentManifest(directory)
  return name === null ? null : nullIfMissing(parseManifest(join(directory, name)))
}

/**
 * Verifies the tables listed in the manifest, and describes the first damage found. Returns null if all are intact or there is no database
 * yet.
 */
export async function verifyTables(directory: string): Promise<string | null> {
  const memory = new ReusableFileBuffer()
  for (const { number } of (await readManifest(directory))?.tables ?? []) {
    const name = String(number).padStart(6, '0')
    const file =
      (await nullIfMissing(memory.read(join(directory, `${name}.ldb`)))) ??
      (await nullIfMissing(memory.read(join(directory, `${name}.sst`))))
    const damage = file && (await tableDamage(file, endOfTurn))
    if (damage !== null) return `table ${name}: ${damage}`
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
 * Checks the files before LevelDB opens them. If CURRENT is missing, LevelDB would silently start an empty database. A corrupt byte in a
 * table could also crash the process with a C++ assertion at every startup.
 */
export async function checkDatabaseFiles(directory: string): Promise<void> {
  const names = (await nullIfMissing(readdir(directory))) ?? []
  if (!names.includes('CURRENT') && names.some((name) => DATA_FILE_NAME.test(name))) {
    throw new StorageRefusedError('DAMAGED', `${directory} holds tables or logs but no CURRENT file`)
  }
  const damage = await verifyTables(directory)
  if (damage !== null) throw new StorageRefusedError('DAMAGED', `${directory}: ${damage}`)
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
      return await readInto(file, this.#memory.subarray(0, size), 0)
    } finally {
      await file.close()
    }
  }
}
