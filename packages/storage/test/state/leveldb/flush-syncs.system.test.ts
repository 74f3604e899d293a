// The syncs of a table that LevelDB is still writing. The tests play LevelDB's part of the flush.
import { appendFileSync, fstatSync, mkdtempSync, rmSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { Level } from 'level'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { openLevelEngine } from '../../../src/state/leveldb/engine.ts'
import type { CompactableDatabase } from '../../../src/state/leveldb/versions.ts'
import type { RowEngine } from '../../../src/state/rows/engine.ts'

const KEY = Buffer.from('k')

let directory: string
let engine: RowEngine
let fileHandles: FileHandle
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-flush-'))
  engine = await openLevelEngine(directory)
  const file = await open(directory)
  fileHandles = Object.getPrototypeOf(file) as FileHandle
  await file.close()
  vi.spyOn(process, 'platform', 'get').mockReturnValue('linux')
})
afterEach(async () => {
  vi.restoreAllMocks()
  await engine.close()
  rmSync(directory, { recursive: true })
})

/** Makes the engine flush, which is the last step of a merge. */
async function flush(writeTable: () => Promise<void>): Promise<void> {
  vi.spyOn(Level.prototype as unknown as CompactableDatabase, 'compactRange').mockImplementation(
    async (from) => {
      if (!KEY.equals(from)) await writeTable()
    },
  )
  await engine.mergeFiles(KEY, KEY)
}

const append = (table: number, bytes: number): void =>
  appendFileSync(join(directory, `${table}.ldb`), Buffer.alloc(bytes))

it('the newest table is synced as it grows, also if the flush has interrupted a compaction', async () => {
  const sizes = new Set<number>()
  vi.spyOn(fileHandles, 'datasync').mockImplementation(async function (this: FileHandle) {
    sizes.add(fstatSync(this.fd).size)
  })
  await flush(async () => {
    for (const [at, table] of [999_999, 1_000_000, 1_000_000].entries()) {
      append(table, 10 ** at)
      await expect.poll(() => sizes.size, { timeout: 5_000 }).toBe(at + 1)
    }
  })
  expect([...sizes]).toEqual([1, 10, 110])
})

it('a failed sync of a growing table is not repeated, and fails the next write (rule 11)', async () => {
  const sync = vi.spyOn(fileHandles, 'datasync').mockRejectedValue(new Error('EIO'))
  await flush(async () => {
    append(100_000, 1)
    await expect.poll(() => sync, { timeout: 5_000 }).toHaveBeenCalled()
  })
  await expect(engine.newBatch().write()).rejects.toThrow('EIO')
  expect(sync).toHaveBeenCalledOnce()
})
