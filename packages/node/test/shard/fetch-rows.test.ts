// How many rows a leader reads from its store at a time.
import { expect, it } from 'vitest'
import { fetchRows } from '../../src/shard/fetch-rows.ts'

/** Returns the number of keys in each read of 300 rows of this size. */
async function readsOf(rowBytes: number, needsFetch = (_key) => true): Promise<number[]> {
  const reads: number[] = []
  const row = new Uint8Array(rowBytes)
  const store = {
    getMany: async (_group, _generation, keys) => (reads.push(keys.length), keys.map(() => row)),
  }
  const rows = {
    fetchedBytes: 0,
    rowKeys: (keys) => keys,
    complete: (keys) => void (rows.fetchedBytes += keys.length * rowBytes),
    fetchedValue: () => null,
    needsFetch,
  }
  const keys = Array.from({ length: 300 }, (_, at) => Buffer.from(`key-${at}`))
  await fetchRows({ store }, { condition: 'live' }, rows, keys)
  return reads
}

it('a leader reads small rows 128 at a time after a first short read', async () => {
  expect(await readsOf(100)).toEqual([32, 128, 128, 12])
})

it('a leader reads rows of 1 MB about 8 MiB at a time, and stops at what a program may read', async () => {
  expect(await readsOf(1_000_000)).toEqual([32, 9])
})

it('a leader does not read the row of a key that has changed since a program missed it', async () => {
  expect(await readsOf(100, (key) => String(key) !== 'key-0')).toEqual([31, 128, 128, 12])
})
