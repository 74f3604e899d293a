import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Level } from 'level'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { LevelBatches } from '../../../src/state/leveldb/batches.ts'

const [A, B, C] = [Uint8Array.of(1), Uint8Array.of(2), Uint8Array.of(3)]

let directory = ''
let database: Level<Uint8Array, Uint8Array>
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-batches-'))
  database = new Level(directory, { keyEncoding: 'view', valueEncoding: 'view' })
  await database.open()
})
afterEach(async () => {
  await database.close()
  rmSync(directory, { recursive: true, force: true })
})

const storedKeys = async (): Promise<number[]> => (await database.keys().all()).flatMap((key) => [...key])

it('a batch that reuses the memory of earlier batches writes none of their operations', async () => {
  const created = vi.spyOn(database, 'batch')
  const batches = new LevelBatches(database)
  const written = batches.begin()
  written.put(A, A)
  await written.write()
  const discarded = batches.begin()
  discarded.put(B, B)
  await database.del(A)
  const createdBefore = created.mock.calls.length
  discarded.discard()
  const last = batches.begin()
  last.put(C, C)
  await last.write()
  expect(await storedKeys()).toEqual([3])
  expect(created).toHaveBeenCalledTimes(createdBefore)
  expect(() => written.put(A, A)).toThrow('the batch has ended')
})

it('batches that are filled or written at the same time do not share their operations', async () => {
  const batches = new LevelBatches(database)
  batches.begin().discard()
  const [first, second] = [batches.begin(), batches.begin()]
  first.put(A, A)
  second.put(B, B)
  const writing = first.write()
  batches.begin().put(C, C)
  await writing
  expect(await storedKeys()).toEqual([1])
})

it('a batch cannot be written after the database has closed', async () => {
  const batch = new LevelBatches(database).begin()
  batch.put(A, A)
  await database.close()
  await expect(batch.write()).rejects.toThrow('the database is not open')
})

it('the memory of a large batch is given up, even if small batches use it all the time', async () => {
  const created = vi.spyOn(database, 'detachResource')
  const batches = new LevelBatches(database, 200)
  const createdAfter = (bytes: number): number => {
    const batch = batches.begin()
    batch.put(A, new Uint8Array(bytes))
    batch.discard()
    return created.mock.calls.length
  }
  expect([createdAfter(1_000), createdAfter(1)]).toEqual([1, 1])
  await expect.poll(() => createdAfter(1), { interval: 1, timeout: 5_000 }).toBe(2)
})
