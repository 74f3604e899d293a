import { VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import {
  SpaceReclaimer,
  type SpaceReclaimerDeps,
} from '../../../src/replication/checkpoint/space-reclaimer.ts'

/** Shards whose files hold 100 bytes each, of which so many are entries that live. Each merge frees the rest. */
function worldOf(ttls: number[]) {
  const time = new VirtualTime()
  const inFiles = new Map(ttls.map((_, at) => [at + 1, 100]))
  const merged: number[] = []
  const world = {
    time,
    merged,
    inFiles,
    isLow: true,
    missing: Infinity,
    hasView: false,
    freeBytes: 39,
    droppedBytes: 100,
    goals: [],
    collect: () => true,
    mergeDropped: () => true,
    inValueFiles: new Map(),
    halts: [],
  }
  const store = {
    fileBytes: async (group: number) => inFiles.get(group) ?? 0,
    collectValues: async (goal) => {
      world.goals.push(goal)
      return world.collect()
    },
    valueFileBytes: (group: number) => world.inValueFiles.get(group) ?? 0,
    mergeDropped: async () => {
      world.droppedBytes = 0
      return world.mergeDropped()
    },
    mergeFiles: async (group: number) => {
      if (world.hasView) return false
      merged.push(group)
      world.missing -= (inFiles.get(group) ?? 0) - (ttls[group - 1] ?? 0)
      inFiles.set(group, ttls[group - 1] ?? 0)
      if (world.missing <= 0) world.isLow = false
      return true
    },
  }
  const storage = {
    store,
    sizes: { lowBytes: 40 },
    freeBytes: () => world.freeBytes,
    get lowOnSpace() {
      return world.isLow
    },
  }
  const replicas = { storedByShard: () => ttls.map((bytes, at) => ({ group: at + 1, bytes })) }
  return {
    world,
    reclaimer: new SpaceReclaimer({
      storage,
      replicas,
      halt: (error) => world.halts.push(error.message),
    } as unknown as SpaceReclaimerDeps),
  }
}

it('the reclaimer merges the files of shards with many deleted rows, and only once', async () => {
  const { world, reclaimer } = worldOf([30, 100, 96, 50])
  reclaimer.maybeReclaim()
  await world.time.run(10)
  reclaimer.maybeReclaim()
  await world.time.run(10)
  expect(world.merged).toEqual([1, 4])
})

it('once a quarter of the reserve is used, the reclaimer also merges a large shard of which little is deleted', async () => {
  const { world, reclaimer } = worldOf([980, 997])
  for (const group of [1, 2]) world.inFiles.set(group, 1_000)
  expect([await reclaimer.reclaim(), world.merged]).toEqual([true, []])
  world.freeBytes = 29
  world.hasView = true
  expect([await reclaimer.reclaim(), world.merged]).toEqual([false, []])
  world.hasView = false
  expect([await reclaimer.reclaim(), world.merged]).toEqual([true, [1]])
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

it.each([false, true])(
  'a node that hosts no shard any more frees their space (low on space: %s)',
  async (isLow) => {
    const { world, reclaimer } = worldOf([])
    world.isLow = isLow
    await reclaimer.reclaim()
    expect(world.droppedBytes).toBe(0)
  },
)

const MIB = 1_048_576

/** Returns a node with free space and two shards. `checkpoint` sets the MiB of the entries in each, and returns the shards that were merged. */
function spaciousNode(fileMegabytes: number) {
  const live = [0, 0]
  const { world, reclaimer } = worldOf(live)
  world.isLow = false
  for (const group of [1, 2]) world.inFiles.set(group, fileMegabytes * MIB)
  const checkpoint = async (...megabytes: number[]): Promise<number[]> => {
    live.splice(0, 2, ...megabytes.map((each) => each * MIB))
    reclaimer.maybeReclaim()
    await world.time.run(10)
    return world.merged.splice(0)
  }
  return { world, checkpoint }
}

it('the reclaimer merges the files of a shard that has lost most of its entries, once the deletions have ended', async () => {
  const { checkpoint } = spaciousNode(100)
  for (const megabytes of [100, 100, 40, 10, 0]) expect(await checkpoint(megabytes, 100)).toEqual([])
  expect(await checkpoint(0, 100)).toEqual([1])
  expect(await checkpoint(0, 100)).toEqual([])
})

it('the reclaimer leaves a cache under churn alone, however large its files become', async () => {
  const { world, checkpoint } = spaciousNode(100)
  for (const megabytes of [100, 100, 97, 100, 60, 60, 100]) {
    expect(await checkpoint(megabytes, megabytes)).toEqual([])
    world.inFiles.set(1, 500 * MIB)
  }
})

it('the reclaimer merges the files of entries that were deleted before a restart, unless they are small', async () => {
  for (const [fileMegabytes, expected] of [
    [100, [1, 2]],
    [5, []],
  ] as const) {
    const { checkpoint } = spaciousNode(fileMegabytes)
    expect(await checkpoint(1, 1)).toEqual([])
    expect(await checkpoint(1, 1)).toEqual(expected)
  }
})

it('the reclaimer tries again after a view has interrupted it', async () => {
  const { world, checkpoint } = spaciousNode(100)
  world.hasView = true
  for (const megabytes of [100, 0, 0, 0]) expect(await checkpoint(megabytes, 100)).toEqual([])
  world.hasView = false
  expect(await checkpoint(0, 100)).toEqual([1])
})

it('each pass collects the value files, and allows less garbage as the disk fills', async () => {
  const { world, reclaimer } = worldOf([100, 100])
  for (const [isLow, freeBytes] of [
    [false, 99],
    [true, 39],
    [true, 20],
  ]) {
    Object.assign(world, { isLow, freeBytes })
    await reclaimer.reclaim()
  }
  expect(world.goals).toEqual([
    { storedBytes: 200, spareBytes: 59 },
    { storedBytes: 200, garbageBytesMax: Infinity },
    { storedBytes: 200, garbageBytesMax: 5 },
  ])
  world.collect = () => false
  expect(await reclaimer.reclaim()).toBe(false)
})

it('a failed merge of dropped rows halts the node (rule 11)', async () => {
  const { world, reclaimer } = worldOf([100])
  world.mergeDropped = () => {
    throw new Error('EIO')
  }
  for (const isLow of [false, true]) {
    world.isLow = isLow
    await reclaimer.reclaim()
  }
  expect(world.halts).toEqual(['EIO', 'EIO'])
})

it('a failed collection halts the node, unless it is stopping (rule 11)', async () => {
  const { world, reclaimer } = worldOf([100])
  world.collect = () => {
    throw new Error('EIO')
  }
  await reclaimer.reclaim()
  reclaimer.close()
  await reclaimer.reclaim()
  expect(world.halts).toEqual(['EIO'])
})

it('on a full disk, values in value files do not hide the deleted rows in LevelDB', async () => {
  const { world, reclaimer } = worldOf([500, 600])
  for (const group of [1, 2]) world.inValueFiles.set(group, 500)
  await reclaimer.reclaim()
  expect(world.merged).toEqual([1])
})

it('the tables of a shard are merged once most of its values have moved to value files', async () => {
  const { world, reclaimer } = worldOf([100 * MIB])
  world.isLow = false
  world.inFiles.set(1, 100 * MIB)
  const mergedAfter = async (mib: number) => {
    world.inValueFiles.set(1, mib * MIB)
    for (let pass = 0; pass < 2; pass += 1) await reclaimer.reclaim()
    return [...world.merged]
  }
  expect([await mergedAfter(0), await mergedAfter(40), await mergedAfter(60)]).toEqual([[], [], [1]])
})
