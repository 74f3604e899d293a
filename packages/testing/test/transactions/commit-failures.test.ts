// Provokes conflicts and unknown outcomes of `transaction` in a test cache (docs/guide/testing.md, "Transactions").
import type { Cache, Transaction } from '@quorate/client'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { type CommitFailure, createTestCache, type TestClient } from '../../src/index.ts'

type View = Pick<Cache, 'transaction' | 'get'>

const unknown = { code: 'TIMEOUT', outcome: 'unknown' }

async function open(): Promise<TestClient> {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  return cache
}

async function increment(tx: Transaction): Promise<number> {
  const count = ((await tx.get<number>('count')) ?? 0) + 1
  tx.set('count', count)
  return count
}

describe.each<[string, (cache: TestClient) => View | Promise<View>]>([
  ['the test cache', (cache) => cache],
  ['a database', (cache) => cache.database(3)],
  ['another client', (cache) => cache.connect()],
])('in %s', (_, viewOf) => {
  test('a conflict runs the function again, and its writes apply once', async () => {
    const cache = await open()
    const view = await viewOf(cache)
    const run = vi.fn<typeof increment>(increment)
    cache.failNextCommit('conflict')
    expect(await view.transaction(run)).toBe(1)
    expect(run).toHaveBeenCalledTimes(2)
    expect(await view.get('count')).toBe(1)
  })

  test.each<[CommitFailure, number | undefined]>([
    ['unknown-applied', 1],
    ['unknown-not-applied', undefined],
  ])('%s rejects one call after one run, and leaves the count %s', async (failure, count) => {
    const cache = await open()
    const view = await viewOf(cache)
    const run = vi.fn<typeof increment>(increment)
    cache.failNextCommit(failure)
    await expect(view.transaction(run)).rejects.toMatchObject(unknown)
    expect(run).toHaveBeenCalledTimes(1)
    await cache.advanceTime('1m')
    expect(await view.get('count')).toBe(count)
    expect(await view.transaction(run)).toBe((count ?? 0) + 1)
  })
})

test('several failures meet the next commits in order, even of a function that reads nothing', async () => {
  const cache = await open()
  const failures = ['conflict', 'conflict', 'unknown-applied', 'unknown-not-applied'] as const
  for (const failure of failures) cache.failNextCommit(failure)
  let runs = 0
  const storeRun = (tx: Transaction): void => tx.set('run', (runs += 1))
  await expect(cache.transaction(storeRun)).rejects.toMatchObject(unknown)
  await expect(cache.transaction(storeRun)).rejects.toMatchObject(unknown)
  expect([runs, await cache.get('run')]).toEqual([4, 3])
})

test('a failure is not used up by other writes, by a function without writes, or by another test cache', async () => {
  const [cache, separate] = [await open(), await open()]
  cache.failNextCommit('unknown-not-applied')
  await cache.transact([{ op: 'set', key: 'count', value: 1 }])
  await cache.update('count', (count: number = 0) => count + 1)
  expect(await cache.transaction((tx) => tx.get('count'))).toBe(2)
  expect(await separate.transaction(increment)).toBe(1)
  await expect(cache.transaction(increment)).rejects.toMatchObject(unknown)
})

test('unknown-applied waits for a commit that applies, past an outage and a real conflict', async () => {
  const cache = await open()
  cache.failNextCommit('unknown-applied')
  await cache.goAway()
  await expect(cache.transaction((tx) => tx.del('count'))).rejects.toMatchObject({ outcome: 'not-done' })
  await cache.comeBack()

  const other = await cache.connect()
  const overtaken = cache.transaction(async (tx) => {
    if ((await increment(tx)) === 1) await other.set('count', 10)
  })
  await expect(overtaken).rejects.toMatchObject(unknown)
  expect(await cache.get('count')).toBe(11)
})

test('failNextCommit refuses a failure that it does not know, and a closed test cache', async () => {
  const cache = await open()
  expect(() => cache.failNextCommit('unknown' as CommitFailure)).toThrow(
    "takes one of 'conflict', 'unknown-applied', 'unknown-not-applied'",
  )
  expect(await cache.transaction(increment)).toBe(1)
  await cache.close()
  expect(() => cache.failNextCommit('conflict')).toThrow('the test cache is closed')
})
