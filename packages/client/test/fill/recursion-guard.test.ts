// A loader that asks `getOrSet` for the key which it is loading would wait for itself.
import { expect, test } from 'vitest'
import { openTwo as open } from '../support/loaders.ts'
import { ending } from '../support/scripted.ts'

const refusal = { code: 'ARGUMENT_INVALID', outcome: 'not-done' }

test('a loader that calls getOrSet for its own key fails at once, directly or through another key’s loader', async () => {
  const { cluster, cache, run } = await open()
  const begun = cluster.time.nowMs
  const direct = cache.getOrSet('a', () => cache.getOrSet('a', () => 1))
  await expect(run(direct)).rejects.toThrow('the loader of "…" calls getOrSet for the same key')
  const round = cache.getOrSet('a', async () => cache.getOrSet('b', () => cache.getOrSet('a', () => 1)))
  expect(await run(ending(round))).toEqual(refusal)
  const spaced = cache.keyspace<number>('page:')
  const through = spaced.getOrSet('1', () => cache.getOrSet('page:1', () => 1))
  expect(await run(ending(through))).toEqual(refusal)
  expect(cluster.time.nowMs - begun).toBeLessThan(60)
  expect(await run(cache.getOrSet('a', () => 2))).toBe(2)
})

test('the recursion guard allows other keys, other clients, and calls that outlive their loader', async () => {
  const { cluster, cache, other, run } = await open()
  expect(await run(cache.getOrSet('a', () => cache.getOrSet('b', () => cache.getOrSet('c', () => 1))))).toBe(
    1,
  )
  expect(await run(other.get('b'))).toBe(1)
  const left: Promise<unknown>[] = []
  const load = (): number => {
    const later = new Promise<void>((resolve) => void cluster.time.timers.after(500, resolve))
    left.push(later.then(() => cache.del('d')).then(() => cache.getOrSet('d', () => 2)))
    return 1
  }
  expect(await run(cache.getOrSet('d', load))).toBe(1)
  expect(await run(Promise.all(left))).toEqual([2])
  // A value that is there needs no loader.
  const seen = cache.getOrSet('e', async () => {
    await other.set('e', 'written')
    return cache.getOrSet('e', () => 'never')
  })
  expect(await run(seen)).toBe('written')
})
