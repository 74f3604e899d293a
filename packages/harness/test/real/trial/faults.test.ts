// A run lasts up to half an hour: what clients saw in it is kept, whatever becomes of one fault.
import { createSeededRandom } from '@quorate/runtime'
import { expect, it } from 'vitest'
import type { RealLab } from '../../../src/real/lab/real-lab.ts'
import type { Nemesis } from '../../../src/shared/nemesis/fault.ts'
import type { Store } from '../../../src/shared/store/store.ts'
import { TrialFaultRunner } from '../../../src/real/trial/faults.ts'

const refused = async (): Promise<never> => {
  throw new Error('no answer')
}

it.each([
  ['proved', { proof: refused, heal: async () => {} }, null],
  ['healed', { proof: async () => 'seen', heal: refused }, 'seen'],
])(
  'the fault runner continues after a fault that cannot be %s, and records the reason',
  async (_, fault, proof) => {
    const nemesis: Nemesis = {
      name: 'broken',
      about: 'fails',
      lastsMs: [0, 0],
      strike: async () => ({ what: 'struck', machines: [], ...fault }),
    }
    const faults = new TrialFaultRunner({
      lab: { machines: [] } as unknown as RealLab,
      store: {} as Store,
      nemeses: [nemesis],
      random: createSeededRandom(1),
      now: () => 0,
      untilServed: async () => 0,
      progress: () => {},
    })
    await faults.run(1)
    expect(faults.records).toMatchObject([{ proof, problem: 'no answer' }])
  },
)
