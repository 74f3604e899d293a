// The space of dropped generations in a real LevelDB, which gets no further writes.
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { createLevelStateStore, type StateStore } from '../../../src/index.ts'
import { contents, head, row } from '../../../src/state/conformance/world.ts'

const MIB = 1024 * 1024
/** Each generation has about 3 MiB. */
const ROWS = Array.from({ length: 3_000 }, (_, at) => row(`k${at}`, 'v'.repeat(1_000)))
let directory = ''
let store: StateStore

const open = async (): Promise<void> => {
  store = await createLevelStateStore({ tableBytes: MIB })(directory, 'directory')
}
const restart = (): Promise<void> => store.close().then(open)
const files = (): string[] => readdirSync(directory).filter((name) => /\.(?:ldb|log)$/.test(name))
const generationsOnDisk = (): number =>
  Math.round(files().reduce((sum, name) => sum + statSync(join(directory, name)).size, 0) / (3 * MIB))

async function write(group: number): Promise<number> {
  const generation = await store.nextGeneration()
  await store.checkpoint([{ head: head(group, generation, 1), changes: ROWS }], generation)
  return generation
}

async function remove(group: number, generation: number): Promise<void> {
  await store.forget(group, 9)
  await store.dropGeneration(group, generation)
}

/** Groups 1 to 3 have the generations 1 to 3, in tables. */
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-dropped-'))
  await open()
  for (const group of [1, 2, 3]) await write(group)
  await restart()
})
afterEach(async () => {
  await store.close()
  rmSync(directory, { recursive: true, force: true })
})

it.each([
  ['a removed replica', 2, () => remove(2, 2)],
  ['a replica that was removed before a restart', 2, () => remove(2, 2).then(restart)],
  ['a replica that was only in the write buffer', 3, async () => remove(4, await write(4))],
  ['the rows that a snapshot has replaced', 3, () => write(2).then(() => store.dropGeneration(2, 2))],
])('the space of %s returns without further writes', async (_, generations, drop) => {
  await drop()
  expect(generationsOnDisk()).toBe(generations + 1)
  expect([await store.mergeDropped(), generationsOnDisk()]).toEqual([true, generations])
  for (const group of [1, 3]) expect(await contents(store, group, group)).toHaveLength(ROWS.length)
})

it('the space of a replica returns if its rows and their deletions are in the first table of a store', async () => {
  await store.close()
  rmSync(directory, { recursive: true })
  await open()
  await write(1)
  await remove(2, await write(2))
  expect([await store.mergeDropped(), generationsOnDisk()]).toEqual([true, 1])
  expect(await contents(store, 1, 1)).toHaveLength(ROWS.length)
})

it('a merge of dropped rows that a view has stopped is made by the next call', async () => {
  await remove(2, 2)
  const view = store.openSnapshot(1, 1)
  expect(await store.mergeDropped()).toBe(false)
  await view.close()
  expect([await store.mergeDropped(), generationsOnDisk()]).toEqual([true, 2])
})

it('no file is rewritten for rows that are merged already, or for a snapshot that is arriving', async () => {
  await remove(2, 2)
  await store.mergeDropped()
  const expectNoMerge = async (): Promise<void> => {
    const before = files()
    expect([await store.mergeDropped(), files()]).toEqual([true, before])
  }
  await expectNoMerge()
  await restart()
  await store.stage(2, await store.nextGeneration(), ROWS)
  await expectNoMerge()
})
