// The reference policies, on traces whose hits are known.
import { expect, it } from 'vitest'
import { skewedKeys } from '../../../src/load/keys.ts'
import { lru, optimum, type Policy, s3Fifo } from '../../../src/runs/hit-rate/policies.ts'

const hitsOf = (trace: Iterable<number>, policy: Policy): boolean[] =>
  Array.from(trace, (key, position) => policy(key, position))
const range = (from: number, length: number): number[] => Array.from({ length }, (_, at) => from + at)

/** Belady's rule, by searching the rest of the trace at each eviction. */
function optimalHits(trace: Int32Array, capacity: number): number {
  let stored: number[] = []
  return trace.filter((key, position) => {
    if (stored.includes(key)) return true
    const distance = (other: number): number => trace.indexOf(other, position) >>> 0
    stored = [...stored.toSorted((a, b) => distance(a) - distance(b)).slice(0, capacity - 1), key]
    return false
  }).length
}

it('LRU evicts the key that was used the longest ago', () => {
  expect(hitsOf([1, 2, 1, 3, 1, 2], lru(2))).toEqual([false, false, true, false, true, false])
})

it.each([1, 2, 7, 30])(
  'the optimum for %i entries has as many hits as a search for the farthest key',
  (capacity) => {
    const nextKey = skewedKeys(100, capacity)
    const trace = Int32Array.from({ length: 1_000 }, () => Number(nextKey().slice('key-'.length)))
    const count = (policy: Policy): number => hitsOf(trace, policy).filter(Boolean).length
    const best = count(optimum(capacity, trace))
    expect(best).toBe(optimalHits(trace, capacity))
    expect(count(s3Fifo(capacity, 1))).toBeLessThanOrEqual(best)
  },
)

it.each([
  [1, 0, false],
  [1, 1, true],
  [2, 1, false],
  [2, 2, true],
])('if S3-FIFO promotes after %i hits, a key with %i hits survives a scan: %s', (needed, hits, survives) => {
  const trace = [0, ...range(0, hits).fill(0), ...range(1, 100), 0]
  expect(hitsOf(trace, s3Fifo(10, needed)).at(-1)).toBe(survives)
})

it('S3-FIFO keeps a key through a scan if the key returned soon after its eviction', () => {
  const hits = hitsOf([...range(0, 11), 0, ...range(100, 100), 0], s3Fifo(10, 1))
  expect([hits[11], hits.at(-1)]).toEqual([false, true])
})
