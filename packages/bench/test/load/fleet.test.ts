// The lines of a fleet, and the load at a fixed rate.
import { expect, it, vi } from 'vitest'
import { FLEET_LINES, isFleet, lineName, parseLine } from '../../src/lines.ts'
import { randomGaps } from '../../src/load/schedule.ts'
import { everyKeyOnce } from '../../src/load/keys.ts'
import { runLoad } from '../../src/load/target.ts'

it('each line of the run fleet keeps its name, and counts as a line of a fleet', () => {
  const names = FLEET_LINES.split(',')
  const works = names.flatMap((name) => parseLine(name) ?? [])
  expect(works.filter(isFleet).map(lineName)).toEqual(names)
  expect(works[0]).toEqual({ kind: 'mix', outstanding: 20, clients: 20, rate: 2_000 })
})

it('a line with batches, leases or the Redis protocol is not a line of a fleet', () => {
  const works = ['read-256', 'write-16x64', 'lease-1', 'redis-get-50'].flatMap(
    (name) => parseLine(name) ?? [],
  )
  expect(works.map(isFleet)).toEqual([false, false, false, false])
})

it.each(['mix-20@0', 'mix-20x2@100', 'redis-get-50@100', 'mix-@100'])('the line %s is refused', (name) => {
  expect(parseLine(name)).toBeNull()
})

it('the gaps between operations are exponentially distributed around the rate', () => {
  const gaps = Array.from({ length: 20_000 }, randomGaps(500, 7))
  expect(gaps.reduce((sum, gap) => sum + gap, 0) / gaps.length).toBeCloseTo(2, 1)
  expect(gaps.filter((gap) => gap > 2).length / gaps.length).toBeCloseTo(Math.exp(-1), 1)
})

it('a load at a fixed rate starts operations while earlier ones wait, and ends after the last answer', async () => {
  const answers: (() => void)[] = []
  const read = (): Promise<void> => new Promise((resolve) => answers.push(resolve))
  const write = (): Promise<void> => Promise.reject(new Error('full'))
  const [completed, failed] = [vi.fn<() => void>(), vi.fn<() => void>()]
  const work = { kind: 'mix', outstanding: 1, valueBytes: 0, completed, failed } as const
  const load = runLoad({ ...work, nextKey: everyKeyOnce(20), nextGapMs: () => 0.1 }, read, write)
  const completedAtEnd = load.then(() => completed.mock.calls.length)
  await vi.waitUntil(() => failed.mock.calls.length === 2)
  expect(answers).toHaveLength(18)
  for (const answer of answers) answer()
  expect(await completedAtEnd).toBe(18)
})
