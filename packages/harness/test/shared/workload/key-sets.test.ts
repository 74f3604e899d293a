import { expect, it } from 'vitest'
import { SeededRandom } from '../../../src/shared/seeded-random.ts'
import { KeySets } from '../../../src/shared/workload/key-sets.ts'

const MINUTE_MS = 60_000

it.each([1, 40])(
  'clients get new keys every %i minutes under the same slowdown factor, and the old keys stay listed',
  (slowdown) => {
    let nowMs = 5
    const shape = {
      registerKeys: 2,
      counterKeys: 0,
      suffix: '.own',
      thinkMsMean: 1,
      weights: { get: 1 },
    }
    const sets = new KeySets(shape, { clock: { nowMs: () => nowMs, sleep: async () => {} }, slowdown })
    const client = { name: 'client', random: new SeededRandom(1, 'client') }
    const planner = sets.generatorOf(client)
    expect(sets.current()).toEqual(['key-0.own', 'key-1.own'])
    nowMs += slowdown * MINUTE_MS - 1
    expect(sets.generatorOf(client)).toBe(planner)
    nowMs += 1
    expect(sets.current()).toEqual(['key-0.own-1', 'key-1.own-1'])
    expect(sets.current()).toContain(sets.generatorOf(client).next().key)
    expect(sets.all()).toEqual(['key-0.own', 'key-1.own', 'key-0.own-1', 'key-1.own-1'])
  },
)
