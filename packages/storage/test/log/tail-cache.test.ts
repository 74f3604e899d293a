import { expect, test } from 'vitest'
import { createRun, type EntryRun } from '../../src/log/entry-run.ts'
import { TailCache } from '../../src/log/tail-cache.ts'
import { entry } from './rig.ts'

function written(index: number): EntryRun {
  const run = createRun([entry(index, 1, 80)], null)
  run.location = { segment: 1, offset: index * 4096, bytes: 200 }
  return run
}

test('a dropped run of entries leaves the tail cache at once, even while older runs remain', () => {
  const cache = new TailCache(1024)
  cache.add(written(1))
  for (let index = 2; index <= 500; index += 1) {
    const run = written(index)
    cache.add(run)
    cache.drop(run)
    cache.drop(run)
  }
  expect([cache.runs, cache.bytes]).toEqual([1, 200])
})

test('a full tail cache evicts the oldest written runs, but never an unwritten run or the runs after it', () => {
  const cache = new TailCache(1000)
  const runs = [1, 2, 3, 4].map((index) => written(index))
  for (const run of runs) cache.add(run)
  const waiting = createRun([entry(5, 1, 80)], null)
  cache.add(waiting)
  cache.add(written(6))
  expect(runs.map(({ entries }) => entries === null)).toEqual([true, false, false, false])
  cache.add(createRun([entry(7, 1, 2000)], null))
  expect(runs.every(({ entries }) => entries === null)).toBe(true)
  expect(waiting.entries).toHaveLength(1)
  expect(cache.runs).toBe(3)
})
