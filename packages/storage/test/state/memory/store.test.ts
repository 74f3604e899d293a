// The store in memory under the conformance suite.
import { createMemoryDisk, createSeededRandom, VirtualTime } from '@quorate/runtime'
import { expect } from 'vitest'
import { createMemoryStateWorld } from '../../../src/index.ts'
import { stateStoreConformance } from '../../../src/conformance.ts'

for (const hasValueFiles of [false, true])
  for (const powerLoss of [false, true]) {
    const name = `memory twin${hasValueFiles ? ' with value files' : ''}, ${powerLoss ? 'power loss' : 'kill'}`
    stateStoreConformance(name, async (seed) => {
      const options = { timers: new VirtualTime().autoAdvance().timers, random: createSeededRandom(seed) }
      const disk = createMemoryDisk(options)
      const valueFiles = { disk: () => disk.disk, valueBytesMin: 1, fileBytes: 512 }
      const world = createMemoryStateWorld({ ...options, valueFiles })
      const { lockDirectory = () => expect.fail('it has no lock') } = world.open
      return {
        open: async (dirId = 'directory') => {
          const store = await world.open('/node/state', dirId)
          if (hasValueFiles) store.enableValueFiles()
          return store
        },
        lock: () => lockDirectory('/node'),
        crash: async () => {
          world.crash({ powerLoss })
          disk.crash({ powerLoss })
        },
        rows: async () => world.rows('/node/state'),
        tamper: async (key, sealed) => world.tamper('/node/state', key, sealed),
        dispose: async () => {},
      }
    })
  }
