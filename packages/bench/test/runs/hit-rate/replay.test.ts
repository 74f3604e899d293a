// A replay in batches, against a cache that answers asynchronously.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { lru } from '../../../src/runs/hit-rate/policies.ts'
import { replay, simulate } from '../../../src/runs/hit-rate/replay.ts'

/** Each key is accessed four times in a row, so three quarters of the accesses hit. */
const trace = Int32Array.from({ length: 400 }, (_, position) => position >> 2)

it('a key that repeats within a batch misses only once', async () => {
  const held = new Set<number>()
  const access = async (key: number): Promise<boolean> => {
    const isHit = held.has(key)
    await nextTurn()
    held.add(key)
    return isHit
  }
  expect(await replay(trace, 1_000, { access, regulate: async () => 7 })).toEqual({
    hitPercent: 75,
    entries: 7,
  })
  expect(simulate(trace, lru(1_000))).toBe(75)
})

it('the first fifth of a trace is not counted', async () => {
  const late = Int32Array.from({ length: 100 }, (_, position) => position)
  const target = { access: async (key: number) => key >= 20, regulate: async () => 0 }
  expect((await replay(late, 750, target)).hitPercent).toBe(100)
  expect(simulate(late, (key) => key < 20)).toBe(0)
})
