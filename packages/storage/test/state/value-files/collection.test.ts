// Garbage collection of value files: it changes no row, and bounds the space (rule 57).
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { head, row, valueOf } from '../../../src/state/conformance/world.ts'
import { chooseFiles, isCollectionDue } from '../../../src/state/value-files/collection-plan.ts'
import { FILE_BYTES, keysOf, linesOf, Rig, valueFor } from './rig.ts'

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

it('checkpoints, collections, views and look-ups at the same time always show the rows of the model', async () => {
  await fc.assert(
    fc.property(fc.nat(), async (seed) => {
      const rig = await Rig.start(seed)
      const keys = keysOf(30)
      const model = rig.models.get(1)
      let isDone = false
      /** Every state that a checkpoint has begun to write, and how many of them are acknowledged. */
      const states = [new Map<string, string>()]
      let acknowledged = 0
      const write = async () => {
        for (let round = 0; round < 15; round += 1) {
          const changes = new Map<string, string | null>()
          for (let count = rig.below(20); count > 0; count -= 1) {
            const key = keys[rig.below(keys.length)]
            changes.set(
              key,
              [
                null,
                valueFor(key, rig.version, 20),
                valueFor(key, rig.version, 50 + rig.below(200)),
                valueFor(key, rig.version, 2 * FILE_BYTES),
              ][[0, 1, 2, 2, 2, 2, 2, 3][rig.below(8)]],
            )
          }
          states.push(new Map([...new Map([...model, ...changes])].filter(([, value]) => value !== null)))
          await rig.write(changes)
          acknowledged += 1
          await rig.sleep(rig.below(20))
        }
        isDone = true
      }
      const untilDone = async (step: () => Promise<unknown>) => {
        // oxlint-disable-next-line no-unmodified-loop-condition -- The writer sets it.
        while (!isDone) await step().then(() => rig.sleep(rig.below(4)))
      }
      const lookUp = async () => {
        const [key, first] = [keys[rig.below(keys.length)], acknowledged]
        const found = await valueOf(rig.store, 1, rig.generation, key)
        expect(states.slice(first).map((state) => state.get(key))).toContain(found)
      }
      const view = async () => {
        const possible = states.slice(acknowledged).map(linesOf)
        expect(possible).toContainEqual(await rig.contents())
      }
      const stageAndDrop = async () => {
        const generation = await rig.store.nextGeneration()
        await rig.store.stage(
          2,
          generation,
          keys.map((key) => row(key, valueFor(key, 0))),
        )
        await rig.store.dropGeneration(2, generation)
      }
      await Promise.all([
        write(),
        ...[() => rig.collectAll(), lookUp, lookUp, view, stageAndDrop].map(untilDone),
      ])
      await rig.restart()
      expect([rig.store.damage, rig.store.damagedGroups]).toEqual([null, []])
      expect(await rig.contents()).toEqual(rig.expected())
      await rig.delete(keys)
      await rig.collectAll()
      expect(rig.disk.paths()).toEqual([])
    }),
    { numRuns: 40 },
  )
})

it.each([
  ['a newer value', (rig: Rig, keys: string[]) => rig.set(keys)],
  ['a newer small value', (rig: Rig, keys: string[]) => rig.set(keys, 1, 10)],
  ['a deletion', (rig: Rig, keys: string[]) => rig.delete(keys)],
])('a collection never undoes %s, whenever that is written', async (_, change) => {
  for (let delayMs = 0; delayMs < 20; delayMs += 0.5) {
    const rig = await Rig.start()
    const keys = keysOf(8)
    await rig.set(keys)
    await rig.delete(keys.slice(4))
    await Promise.all([rig.collectAll(), rig.sleep(delayMs).then(() => change(rig, keys.slice(0, 2)))])
    expect(await rig.contents(), `after ${delayMs} ms`).toEqual(rig.expected())
  }
})

it('a collection does not bring back the rows of a generation that is being dropped', async () => {
  for (let delayMs = 0; delayMs < 20; delayMs += 0.5) {
    const rig = await Rig.start()
    await rig.set(keysOf(8))
    await rig.delete(keysOf(4))
    await rig.store.forget(1, 9)
    await Promise.all([
      rig.collectAll(),
      rig.sleep(delayMs).then(() => rig.store.dropGeneration(1, rig.generation)),
    ])
    await rig.collectAll()
    expect([await rig.store.strayGenerations(), rig.disk.paths()]).toEqual([[], []])
  }
})

it('the finished files of a checkpoint that is still being filled are not collected', async () => {
  const rig = await Rig.start()
  let isWritten = false
  const written = rig.set(keysOf(1_000)).then(() => (isWritten = true))
  let collections = 0
  // oxlint-disable-next-line no-unmodified-loop-condition -- The checkpoint sets it.
  for (; !isWritten; await rig.sleep(0.2)) {
    if (rig.disk.paths().length > 0) collections += 1
    await rig.collectAll()
  }
  await written
  expect(collections).toBeGreaterThan(3)
  expect(await rig.contents()).toEqual(rig.expected())
})

it('a view keeps the files that it can see until it closes, but no newer ones', async () => {
  const rig = await Rig.start()
  const keys = keysOf(20)
  await rig.set(keys)
  const [before, files] = [rig.expected(), rig.disk.paths()]
  const view = rig.store.openSnapshot(1, rig.generation)
  await rig.set(keys)
  await rig.delete(keys)
  await rig.collectAll()
  expect(rig.disk.paths()).toEqual(files)
  expect((await view.next(Infinity)).map(({ key, value }) => `${textOf(key)}=${textOf(value)}`)).toEqual(
    before,
  )
  await view.close()
  await rig.sleep(10)
  expect(rig.disk.paths()).toEqual([])
})

it('a look-up keeps its file, even one that was written after the look-up began', async () => {
  let reads = 0
  for (let seed = 0; seed < 10; seed += 1) {
    const rig = await Rig.start(seed)
    rig.world.setLatency({ minMs: 50, maxMs: 50 })
    const found = valueOf(rig.store, 1, rig.generation, 'k0000')
    rig.world.setLatency({ minMs: 0, maxMs: 0 })
    await rig.set(['k0000'])
    const value = rig.models.get(1).get('k0000')
    // The look-up takes long to open the file, and the value dies meanwhile.
    rig.disk.syncLatencyMs = [500, 500]
    await rig.sleep(100)
    await rig.delete(['k0000'])
    await rig.collectAll()
    expect([undefined, value]).toContain(await found)
    if ((await found) === value) reads += 1
  }
  expect(reads).toBeGreaterThan(0)
})

it('a view that closes during a read reports no damage, and then releases its files', async () => {
  const rig = await Rig.start()
  await rig.set(keysOf(20))
  const view = rig.store.openSnapshot(1, rig.generation)
  rig.disk.syncLatencyMs = [100, 100]
  const page = view.next(Infinity)
  await rig.sleep(10)
  await view.close()
  await rig.delete(keysOf(20))
  await rig.collectAll()
  expect(await page).toHaveLength(20)
  await rig.sleep(10)
  expect(rig.disk.paths()).toEqual([])
})

it.each([
  [
    'turnover',
    1.05,
    (round: number) => keysOf(40, `r${round}-`),
    (round: number) => keysOf(40, `r${round - 20}-`),
  ],
  ['overwrites beside lasting values', 1.1, (round: number) => keysOf(40, `r${round % 4}-`), () => []],
  [
    'random overwrites',
    2.6,
    (_, rig: Rig) => keysOf(40).map(() => `r-${1 + rig.below(20)}-${keysOf(40, '')[rig.below(40)]}`),
    () => [],
  ],
])(
  'under %s, the files stay near 1.5 times the live bytes, and a byte is written at most %f times',
  async (_, copiesMax, written, removed) => {
    const rig = await Rig.start(1, 4 * FILE_BYTES)
    for (let round = -20; round < 0; round += 1) await rig.set(keysOf(40, `r${round}-`))
    rig.bytesWritten = 0
    let bytes = 0
    for (let round = 0; round < 100; round += 1) {
      const keys = [...new Set(written(round, rig))]
      await rig.set(keys)
      await rig.delete(removed(round))
      bytes += 100 * keys.length
      await rig.collect()
      expect(rig.disk.usedBytes).toBeLessThan(1.6 * rig.liveBytes + 8 * FILE_BYTES)
    }
    expect(rig.bytesWritten / bytes).toBeLessThanOrEqual(copiesMax)
    expect(await rig.contents()).toEqual(rig.expected())
  },
)

/** Overwrites random keys of 1,600. `room` is the space above the reserve without garbage, as a fraction of the live bytes. */
async function overwrite(room: number) {
  const rig = await Rig.start(1, 2 * FILE_BYTES)
  const keys = keysOf(1_600)
  await rig.set(keys)
  const { liveBytes } = rig
  const spareBytes = (): number => (1 + room) * liveBytes - rig.disk.usedBytes
  let peakBytes = 0
  for (let round = 0; round < 70; round += 1) {
    await rig.set([...new Set(keysOf(16).map(() => keys[rig.below(keys.length)]))])
    peakBytes = Math.max(peakBytes, rig.disk.usedBytes)
    await rig.collect({ spareBytes: spareBytes() })
  }
  expect(await rig.contents()).toEqual(rig.expected())
  return { garbage: peakBytes / liveBytes - 1, bytesWritten: rig.bytesWritten }
}

// Placement leaves a node at least a quarter.
it.each([0.6, 0.25])(
  'with room for %f of the live bytes above the reserve, garbage takes about half of that room',
  async (room) => {
    const { garbage } = await overwrite(room)
    expect(garbage).toBeGreaterThan(0.4 * room)
    expect(garbage).toBeLessThan(0.7 * room)
  },
)

it('with room for twice the usual garbage, a collection copies no more than on an endless disk', async () => {
  expect(await overwrite(1.1)).toEqual(await overwrite(Infinity))
})

it('just above the reserve, garbage stays until it is a sixteenth of the files', () => {
  const chosen = (liveBytes: number) => {
    const files = [1, 2].map((number) => ({ number, bytes: 1_600, liveBytes }))
    const goal = { storedBytes: 2 * liveBytes, spareBytes: 0 }
    return [isCollectionDue(3_200, 2 * liveBytes, goal, 1_600), chooseFiles(files, goal, 1_600).length]
  }
  expect([chosen(1_500), chosen(1_499)]).toEqual([
    [false, 0],
    [true, 1],
  ])
})

it('the small files of a slow writer are merged', async () => {
  const rig = await Rig.start(1, 64 * FILE_BYTES)
  for (const key of keysOf(300)) {
    await rig.set([key])
    await rig.collect()
    expect(rig.disk.paths().length).toBeLessThan(80)
  }
  expect(await rig.contents()).toEqual(rig.expected())
})

it('the store reports the dead values that a collection leaves, and not those that it frees', async () => {
  const rig = await Rig.start()
  await rig.set(keysOf(400))
  await rig.delete(keysOf(400).filter((_, at) => at % 5 === 0))
  await rig.collect()
  const deadBytes = rig.disk.usedBytes - rig.liveBytes
  expect(rig.store.deadValueBytes() / deadBytes).toBeCloseTo(1, 0)
  await rig.delete(keysOf(400))
  await rig.collect()
  expect(rig.store.deadValueBytes()).toBe(0)
})

it('deleting everything frees all files without further writes, also after a restart', async () => {
  const rig = await Rig.start()
  await rig.set(keysOf(200))
  await rig.collect()
  expect(rig.store.valueFileBytes(1)).toBe(rig.liveBytes)
  // The node may report the smaller size before a checkpoint has the deletions.
  await rig.store.collectValues({ storedBytes: 0 })
  await rig.delete(keysOf(100))
  await rig.store.collectValues({ storedBytes: 0 })
  expect(rig.disk.usedBytes).toBeLessThan(1.1 * rig.liveBytes)
  await rig.delete(keysOf(200))
  await rig.restart()
  await rig.collect()
  expect([rig.disk.paths(), rig.store.valueFileBytes(1)]).toEqual([[], 0])
})

it('a large store whose files are within bounds is not read for each collection, even on a full disk', async () => {
  const rig = await Rig.start()
  await rig.set(keysOf(1_000))
  await rig.collect()
  await rig.set(keysOf(20))
  let steps = 0
  rig.onStep = () => (steps += 1)
  await rig.collect()
  await rig.store.collectValues({ storedBytes: rig.liveBytes, garbageBytesMax: Infinity })
  expect(steps).toBe(0)
})

it('on a full disk, a deleted tenth is freed within the space of two files, and a fiftieth is left', async () => {
  const rig = await Rig.start(1, 4 * FILE_BYTES)
  const keys = keysOf(2_000)
  await rig.set(keys)
  const full = rig.disk.usedBytes
  rig.disk.capacityBytes = full + 8 * FILE_BYTES
  const collect = () => rig.store.collectValues({ storedBytes: rig.liveBytes, garbageBytesMax: Infinity })
  await rig.delete(keys.filter(() => rig.below(50) === 0))
  expect([await collect(), rig.disk.usedBytes]).toEqual([true, full])
  await rig.delete(keys.filter((_, at) => at % 10 === 0))
  expect(await collect()).toBe(true)
  expect(rig.disk.usedBytes).toBeLessThan(0.92 * full)
  expect(await rig.contents()).toEqual(rig.expected())
})

it('a collection stops before it fills the disk, but still removes files without live values', async () => {
  const rig = await Rig.start()
  await rig.set(keysOf(8))
  await rig.set(['dead'], 1, 50)
  await rig.delete(['dead', 'k0000'])
  rig.disk.capacityBytes = rig.disk.usedBytes
  expect([await rig.collectAll(), rig.disk.usedBytes]).toEqual([true, 800])
  rig.disk.capacityBytes *= 3
  expect([await rig.collectAll(), rig.disk.usedBytes]).toEqual([true, 700])
})

it('a collection stops copying from the files that a view keeps, but goes on with newer ones', async () => {
  const rig = await Rig.start()
  const keys = keysOf(200)
  await rig.set(keys)
  const full = rig.disk.usedBytes
  await rig.delete(keys.filter((_, at) => at % 2 === 0))
  const view = rig.store.openSnapshot(2, rig.generation)
  expect(await rig.collect()).toBe(false)
  expect(rig.disk.usedBytes).toBeLessThan(full + 3 * FILE_BYTES)
  await rig.set(keysOf(80, 'new'))
  await rig.delete(keysOf(80, 'new').filter((_, at) => at % 8 > 0))
  await rig.collect()
  expect(rig.disk.usedBytes).toBeLessThan(full + 5 * FILE_BYTES)
  await view.close()
  expect(await rig.collect()).toBe(true)
  expect(rig.disk.usedBytes).toBeLessThan(1.7 * rig.liveBytes)
})

it('a collection begins with small copies if the disk has no room for a whole file', async () => {
  const rig = await Rig.start()
  await rig.set(keysOf(160))
  await rig.delete(keysOf(160).filter((_, at) => at % 8 > 0))
  rig.disk.capacityBytes = rig.disk.usedBytes + FILE_BYTES / 4
  await rig.collectAll()
  expect(rig.disk.usedBytes).toBe(rig.liveBytes)
})

it.each([
  ['an ordinary collection', {}],
  ['a node that is low on space', { garbageBytesMax: Infinity }],
])(
  'for %s, files that seem dead but cannot be copied are looked up once, and collected when there is room',
  async (_title, goal) => {
    const rig = await Rig.start(1, 16 * FILE_BYTES)
    const keys = keysOf(5_000)
    await rig.set(keys)
    await rig.delete(keys.filter((_, at) => at % 100 > 0))
    rig.disk.capacityBytes = rig.disk.usedBytes
    await rig.collect(goal)
    let steps = 0
    rig.onStep = () => (steps += 1)
    await rig.collect(goal)
    // The collection tries only the first few of the 35 files, until it finds that their copies do not fit.
    expect(steps).toBeLessThan(10)
    expect(rig.disk.usedBytes).toBe(rig.disk.capacityBytes)
    rig.disk.capacityBytes *= 2
    await rig.collect(goal)
    expect(rig.disk.usedBytes).toBeLessThan(0.1 * 500_000)
    expect(await rig.contents()).toEqual(rig.expected())
  },
)

it('a full disk goes on collecting the thinly spread garbage that a sample has missed', async () => {
  const rig = await Rig.start(1, 4 * FILE_BYTES)
  const keys = keysOf(8_000)
  await rig.set(keys)
  await rig.delete(keys.filter((_, at) => at % 40 === 0))
  // Small values hide the deletions from the size of the replicas.
  const goal = { storedBytes: 10 * rig.liveBytes, garbageBytesMax: 2_000 }
  await rig.collect(goal)
  const missedBytes = rig.disk.usedBytes - rig.liveBytes
  expect(missedBytes).toBeGreaterThan(goal.garbageBytesMax)
  // A regular sample of 200 files is not due yet.
  await rig.collect(goal)
  expect(rig.disk.usedBytes - rig.liveBytes).toBeLessThan(missedBytes)
  expect(await rig.contents()).toEqual(rig.expected())
})

it('after a merge of tables, the next collection renews its estimate of the live values', async () => {
  const rig = await Rig.start()
  await rig.set(keysOf(1_000))
  await rig.set(keysOf(40), 2)
  await rig.collect()
  await rig.delete(keysOf(40), 2)
  await rig.collect()
  expect(rig.store.valueFileBytes(2)).toBeGreaterThan(0)
  await rig.store.mergeFiles(2)
  await rig.collect()
  expect(rig.store.valueFileBytes(2)).toBe(0)
})

it('a quota stops the copies of a collection, but neither the store nor the removal of dead files', async () => {
  const rig = await Rig.start()
  await rig.set(keysOf(8))
  await rig.set(['dead'], 1, 50)
  await rig.delete(['dead', 'k0000'])
  rig.disk.quotaBytes = rig.disk.usedBytes
  expect([await rig.collectAll(), rig.disk.paths().length]).toEqual([true, 1])
  rig.disk.quotaBytes *= 2
  expect([await rig.collectAll(), rig.disk.usedBytes]).toEqual([true, 700])
  expect(await rig.contents()).toEqual(rig.expected())
})

it.each([
  ['are deleted', 1, (rig: Rig) => rig.delete(keysOf(1_000)), 1e6 - 1e5],
  ['are replaced by small ones while others grow', 8, (rig: Rig) => rig.set(keysOf(1_000), 1, 10), 1e6],
  [
    'are dropped for a snapshot',
    1,
    (rig: Rig) => rig.store.forget(1, 9).then(() => rig.store.dropGeneration(1, rig.generation)),
    1e6,
  ],
])(
  'beside many small values, the files are freed if their values %s',
  async (_, calls, change, storedBytes) => {
    const rig = await Rig.start()
    await rig.set(keysOf(1_000))
    await rig.store.collectValues({ storedBytes: 1e6 })
    await change(rig)
    for (let call = 0; call < calls; call += 1) await rig.store.collectValues({ storedBytes })
    expect(rig.disk.paths()).toEqual([])
  },
)

it('deletions are found even if the node has reported them before their checkpoint', async () => {
  const rig = await Rig.start()
  await rig.set(keysOf(1_000))
  await rig.store.collectValues({ storedBytes: 1e6 })
  await rig.set(['small'], 2, 1)
  await rig.store.collectValues({ storedBytes: 1e6 - 1e5 })
  await rig.delete(keysOf(1_000))
  await rig.store.collectValues({ storedBytes: 1e6 - 1e5 })
  expect(rig.disk.paths()).toEqual([])
})

it('small values, values shorter than their keys, and the rows of a snapshot stay in LevelDB', async () => {
  const rig = await Rig.start()
  await rig.set(keysOf(5), 1, 49)
  await rig.write(new Map([['k'.repeat(61), 'v'.repeat(60)]]))
  const generation = await rig.store.nextGeneration()
  await rig.store.stage(2, generation, [row('a', valueFor('a', 0))])
  expect(rig.disk.paths()).toEqual([])
  const tail = Buffer.from('t'.repeat(49))
  await rig.store.checkpoint([{ head: head(2, generation, 1), changes: [{ ...row('b', 'v'), tail }] }], 9)
  expect([rig.disk.usedBytes, await valueOf(rig.store, 2, generation, 'b')]).toEqual([
    50,
    `v${tail.toString()}`,
  ])
})
