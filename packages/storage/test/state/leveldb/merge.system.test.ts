// A database in which another release has left two versions of a row in two levels, the older one above the newer.
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Level } from 'level'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { openLevelEngine } from '../../../src/state/leveldb/engine.ts'
import type { LiveTable } from '../../../src/state/leveldb/manifest.ts'
import { hasOneVersion, sharedRows } from '../../../src/state/leveldb/versions.ts'

const MIB = 1024 * 1024
const KEYS = Array.from({ length: 20 }, (_, at) => Buffer.from(`k${String(at).padStart(2, '0')}`))
const [BEFORE, BEHIND, FAR] = ['a', 'y', 'z'].map((text) => Buffer.from(text)) as [Buffer, Buffer, Buffer]

let directory = ''
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-merge-'))
})
afterEach(() => {
  rmSync(directory, { recursive: true, force: true })
})

interface RawDatabase extends Level<Uint8Array, Uint8Array> {
  compactRange(from: Uint8Array, to: Uint8Array): Promise<void>
  getProperty(name: string): string
}

async function openRaw(): Promise<RawDatabase> {
  const options = { keyEncoding: 'view', valueEncoding: 'view', compression: false } as const
  const sizes = { maxFileSize: MIB, writeBufferSize: 64 * MIB }
  const database = new Level<Uint8Array, Uint8Array>(directory, { ...options, ...sizes })
  await database.open()
  return database as unknown as RawDatabase
}

const versions = (values: readonly (Uint8Array | undefined)[]): (number | undefined)[] =>
  values.map((value) => value?.[0])

/** Makes LevelDB write two versions of each row into two tables, and then move tables down one by one until their level is small enough. */
async function leaveOldVersion(): Promise<void> {
  const database = await openRaw()
  const flush = (): Promise<void> => database.compactRange(FAR, FAR)
  const writeAll = async (version: number): Promise<void> => {
    for (const key of KEYS) await database.put(key, Buffer.alloc(MIB, version))
  }
  // Small tables in the levels 2, 1 and 0 keep the next one from going down at once.
  for (let table = 0; table < 3; table += 1) {
    await database.batch([BEFORE, BEHIND].map((key) => ({ type: 'put', key, value: BEFORE })))
    await flush()
  }
  await writeAll(1)
  const view = database.snapshot()
  await writeAll(2)
  await flush()
  await database.compactRange(Buffer.of(0), BEFORE)
  await vi.waitFor(() => expect(megabytesOfLevel1(database)).toBeLessThan(10), { timeout: 20_000 })
  expect(versions(await database.getMany(KEYS))).toContain(1)
  await view.close()
  await database.close()
}

function tableBytes(): number {
  const tables = readdirSync(directory).filter((name) => name.endsWith('.ldb'))
  return tables.reduce((sum, name) => sum + statSync(join(directory, name)).size, 0)
}

function megabytesOfLevel1(database: RawDatabase): number {
  const line = /^ +1 +\d+ +(?<size>\d+) /m.exec(database.getProperty('leveldb.stats'))
  return Number(line?.groups?.['size'] ?? Number.NaN)
}

it('the engine returns the newest version of a row even if another release left an older version above it', async () => {
  await leaveOldVersion()
  expect(await hasOneVersion(directory)).toBe(false)
  const engine = await openLevelEngine(directory)
  const found = await engine.getMany(KEYS)
  await engine.close()
  expect(versions(found)).toEqual(KEYS.map(() => 2))
  expect(await hasOneVersion(directory)).toBe(true)
  // Another release that opens it may leave old versions again.
  await (await openRaw()).close()
  expect(await hasOneVersion(directory)).toBe(false)
})

it('sharedRows finds the keys that two tables of the same level share', () => {
  const table = (level: number, smallest: string, largest: string): LiveTable => ({
    number: 1,
    level,
    bytes: 1,
    smallest: Buffer.from(smallest),
    largest: Buffer.from(largest),
  })
  const tables = [
    table(1, 'm', 'z'),
    table(0, 'a', 'c'),
    table(0, 'c', 'd'),
    table(1, 'a', 'm'),
    table(2, 'z', 'zz'),
  ]
  expect(sharedRows(tables).map(String)).toEqual(['m'])
})

it('the engine writes a table when its write buffer is full, whose size can change', async () => {
  const engine = await openLevelEngine(directory)
  const write = async (megabytes: number): Promise<void> => {
    const batch = engine.newBatch()
    batch.put(Buffer.from(`k${megabytes}`), Buffer.alloc(megabytes * MIB))
    await batch.write()
  }
  engine.resizeWriteBuffer(20 * MIB)
  await write(17)
  await write(1)
  await write(2)
  // A table with all three rows proves that the first two did not fill the buffer.
  await vi.waitFor(() => expect(tableBytes()).toBeGreaterThan(20 * MIB), { timeout: 20_000 })
  await engine.close()
  expect(readdirSync(directory).filter((name) => name.endsWith('.ldb'))).toHaveLength(1)
})

it('mergeFiles frees the space of deleted rows, unless a view stays open', async () => {
  const engine = await openLevelEngine(directory, { writeBufferBytes: MIB, tableBytes: MIB })
  // One write each, so that LevelDB moves rows to files before their deletions meet them in memory.
  for (const [at, key] of KEYS.entries()) {
    const batch = engine.newBatch()
    batch.put(key, Buffer.alloc(MIB, at))
    await batch.write()
  }
  const deletions = engine.newBatch()
  for (const key of KEYS) deletions.del(key)
  await deletions.write()
  const view = engine.openView(BEFORE, FAR)
  expect(await engine.mergeFiles(BEFORE, FAR)).toBe(false)
  expect(await engine.fileBytes(BEFORE, FAR)).toBeGreaterThan(10 * MIB)
  await view.close()
  // Short views overlap each other, so that one of them is open at every moment.
  const merging = { isDone: false }
  const merged = engine.mergeFiles(BEFORE, FAR).finally(() => (merging.isDone = true))
  let short = engine.openView(BEFORE, FAR)
  while (!merging.isDone) {
    const next = engine.openView(BEFORE, FAR)
    await short.next(1)
    await short.close()
    short = next
  }
  await short.close()
  expect(await merged).toBe(true)
  expect(tableBytes()).toBeLessThan(MIB)
  expect(await engine.fileBytes(BEFORE, FAR)).toBeLessThan(MIB)
  await engine.close()
})
