// The store in memory under the conformance suite.
import { createSeededRandom, VirtualTime } from '@quorate/runtime'
import { expect } from 'vitest'
import { createMemoryStateWorld } from '../../src/index.ts'
import { stateStoreConformance } from '../../src/conformance.ts'

for (const powerLoss of [false, true]) {
  stateStoreConformance(powerLoss ? 'memory twin, power loss' : 'memory twin, kill', async (seed) => {
    const world = createMemoryStateWorld({
      timers: new VirtualTime().autoAdvance().timers,
      random: createSeededRandom(seed),
    })
    const { lockDirectory = () => expect.fail('it has no lock') } = world.open
    return {
      open: (dirId = 'directory') => world.open('node/state', dirId),
      lock: () => lockDirectory('node'),
      crash: async () => world.crash({ powerLoss }),
      rows: async () => world.rows('node/state'),
      tamper: async (key, sealed) => world.tamper('node/state', key, sealed),
      dispose: async () => {},
    }
  })
}
