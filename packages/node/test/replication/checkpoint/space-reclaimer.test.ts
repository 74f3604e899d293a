import { VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import {
  SpaceReclaimer,
  type SpaceReclaimerDeps,
} from '../../../src/replication/checkpoint/space-reclaimer.ts'

/** Shards whose files hold 100 bytes each, of which so many are entries that live. Each merge frees the rest. */
function worldOf(ttls: readonly number[]) {
  const time = new VirtualTime()
  const inFiles = new Map(ttls.map((_, at) => [at + 1, 100]))
  const merged: number[] = []
  const world = { time, merged, isLow: true, missing: Infinity }
  const store = {
    fileBytes: async (group: number) => inFiles.get(group) ?? 0,
    mergeFiles: async (group: number) => {
      merged.push(group)
      world.missing -= (inFiles.get(group) ?? 0) - (ttls[group - 1] ?? 0)
      inFiles.set(group, ttls[group - 1] ?? 0)
      if (world.missing <= 0) world.isLow = false
    },
  }
  const storage = {
    store,
    get lowOnSpace() {
      return world.isLow
    },
  }
  const replicas = { storedByShard: () => ttls.map((bytes, at) => ({ group: at + 1, bytes })) }
  return { world, reclaimer: new SpaceReclaimer({ storage, replicas } as unknown as SpaceReclaimerDeps) }
}

it('the reclaimer merges the files of shards with many deleted rows, and only once', async () => {
  const { world, reclaimer } = worldOf([30, 100, 96, 50])
  reclaimer.maybeReclaim()
  await world.time.run(10)
  reclaimer.maybeReclaim()
  await world.time.run(10)
  expect(world.merged).toEqual([1, 4])
})

it('the reclaimer does nothing while there is space, and merges the files of all shards when space is short', async () => {
  const { world, reclaimer } = worldOf([30, 30, 30])
  world.isLow = false
  reclaimer.maybeReclaim()
  await world.time.run(10)
  expect(world.merged).toEqual([])
  world.isLow = true
  world.missing = 50
  reclaimer.maybeReclaim()
  await world.time.run(10)
  expect(world.merged).toEqual([1, 2, 3])
})
