// LevelDB's MANIFEST and LOG, which grow for as long as the database is open.
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Level } from 'level'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { openLevelEngine } from '../../../src/state/leveldb/engine.ts'
import { currentManifest, readManifest } from '../../../src/state/leveldb/files.ts'
import {
  HISTORY_CHECK_BATCHES,
  HISTORY_GROWTH_BYTES,
  historyBytes,
} from '../../../src/state/leveldb/history.ts'
import { parseManifest } from '../../../src/state/leveldb/manifest.ts'
import { hasOneVersion } from '../../../src/state/leveldb/versions.ts'
import type { RowEngine, RowView } from '../../../src/state/rows/engine.ts'

const [FIRST, KEY, END] = [Buffer.from('a'), Buffer.from('k'), Buffer.from('z')]

let directory: string
let engine: RowEngine
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-history-'))
  engine = await openLevelEngine(directory)
})
afterEach(async () => {
  vi.restoreAllMocks()
  await engine.close()
  rmSync(directory, { recursive: true })
})

function put(value: string, key = KEY): Promise<void> {
  const batch = engine.newBatch()
  batch.put(key, Buffer.from(value))
  return batch.write()
}

const textOf = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString()
const get = async (): Promise<string> => textOf((await engine.getMany([KEY]))[0])
const manifestPath = async (): Promise<string> => join(directory, (await currentManifest(directory)) ?? '')

async function firstValue(view: RowView): Promise<string> {
  const [row] = await view.next(1)
  await view.close()
  return textOf(row?.[1])
}

/** Makes LOG long, and writes batches until the next one measures the history. */
async function makeDue(): Promise<void> {
  truncateSync(join(directory, 'LOG'), 2 * HISTORY_GROWTH_BYTES)
  await put('first', FIRST)
  for (let batch = 2; batch < HISTORY_CHECK_BATCHES; batch += 1) await engine.newBatch().write()
}

/** Calls `act` when a reopening has closed the database. */
function whileClosed<Result>(act: () => Result): Promise<Result> {
  return new Promise((resolve) => {
    vi.spyOn(Level.prototype, 'open').mockImplementationOnce(function (this: Level, options) {
      resolve(act())
      return this.open(options)
    })
  })
}

it('a long history is replaced, although look-ups and views overlap all the time', async () => {
  await makeDue()
  const before = await manifestPath()
  const done = new AbortController()
  const seen = new Set<string>()
  const read = async (): Promise<void> => {
    while (!done.signal.aborted) seen.add(await firstValue(engine.openView(FIRST, END)))
  }
  const lookUp = async (): Promise<void> => {
    while (!done.signal.aborted) seen.add(textOf((await engine.getMany([FIRST]))[0]))
  }
  await Promise.all([read(), read(), read(), lookUp(), put('new').finally(() => done.abort())])
  expect([...seen, await get()]).toEqual(['first', 'new'])
  expect(await manifestPath()).not.toBe(before)
  expect(await historyBytes(directory)).toBeLessThan(4_096)
  expect(await hasOneVersion(directory)).toBe(true)
})

it('batches, views and reads that begin before or during a reopening work as at any other time', async () => {
  await makeDue()
  const earlier = engine.newBatch()
  earlier.put(KEY, Buffer.from('earlier'))
  const begun = whileClosed(() => {
    const view = engine.openView(FIRST, END)
    view.seek(KEY)
    const logs = readdirSync(directory).filter((name) => name.endsWith('.log'))
    return {
      view,
      // The first batch reuses a native batch, and the second needs a new one.
      batches: [engine.newBatch(), engine.newBatch()],
      reads: Promise.all([get(), engine.verifyFiles(), engine.fileBytes(FIRST, END)]),
      replayed: logs.map((name) => readFileSync(join(directory, name), 'latin1')).join(),
    }
  })
  await put('present')
  const { view, batches, reads, replayed } = await begun
  expect(replayed).not.toContain('present')
  expect(await reads).toEqual(['present', null, expect.any(Number)])
  await earlier.write()
  expect([await firstValue(view), await get()]).toEqual(['present', 'earlier'])
  for (const [at, batch] of batches.entries()) {
    batch.put(KEY, Buffer.from(`later ${at}`))
    await batch.write()
    expect(await get()).toBe(`later ${at}`)
  }
})

it('a long view postpones the reopening, and keeps its rows', async () => {
  await makeDue()
  const before = await manifestPath()
  const view = engine.openView(FIRST, END)
  await put('new', FIRST)
  expect([await manifestPath(), await firstValue(view)]).toEqual([before, 'first'])
  await makeDue()
  await put('new')
  expect(await manifestPath()).not.toBe(before)
})

it('a database with a damaged manifest stays open', async () => {
  await makeDue()
  const before = await manifestPath()
  writeFileSync(before, 'damage', { flag: 'r+' })
  await put('new')
  expect([await manifestPath(), await get()]).toEqual([before, 'new'])
})

it.each(['LOG', 'one-version'])(
  'an unreadable %s postpones the reopening, and fails no write',
  async (name) => {
    await makeDue()
    const before = await manifestPath()
    rmSync(join(directory, name))
    symlinkSync(name, join(directory, name))
    await put('new')
    expect([await manifestPath(), await get()]).toEqual([before, 'new'])
  },
)

it('a failed flush fails the write, and is not repeated by a reopening (rule 11)', async () => {
  await makeDue()
  const open = vi.spyOn(Level.prototype, 'open')
  for (let table = 1; table <= 9; table += 1) mkdirSync(join(directory, `00000${table}.ldb`))
  await expect(put('new')).rejects.toThrow('IO error')
  expect(open).not.toHaveBeenCalled()
})

it('if the database does not open again, the write and the waiting reads fail, and no empty database takes its place', async () => {
  await makeDue()
  const reads = whileClosed(() => {
    rmSync(join(directory, 'CURRENT'))
    return Promise.allSettled([get(), firstValue(engine.openView(FIRST, END))])
  })
  await expect(put('new')).rejects.toThrow('failed to open')
  expect((await reads).map(({ status }) => status)).toEqual(['rejected', 'rejected'])
})

it('a manifest of any size is read in slices, with records that span them', async () => {
  // The manifest holds the first and the last key of each table.
  const key = Buffer.alloc(1024 * 1024, 'k')
  await put('value', key)
  await engine.mergeFiles(END, END)
  const file = await manifestPath()
  const { tables, isIntact } = await parseManifest(file)
  expect([isIntact, ...tables.map(({ largest }) => largest.equals(key))]).toEqual([true, true])

  appendFileSync(file, 'torn')
  expect((await readManifest(directory))?.isIntact).toBe(false)
  // Node reads no file above 2 GiB into one buffer. The added bytes take no space.
  truncateSync(file, 2 ** 31 + 1)
  expect((await readManifest(directory))?.tables.length).toBe(1)
})
