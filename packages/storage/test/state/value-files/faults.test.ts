// Value files under power losses, failed writes and damage (rules 11, 16 and 57).
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { DamagedRowError, StoreFailedError } from '../../../src/index.ts'
import { flipped, head, row, valueOf } from '../../../src/state/conformance/world.ts'
import { appendChecksum, verifyChecksum } from '../../../src/state/rows/checksum.ts'
import { rowKey } from '../../../src/state/rows/key.ts'
import { FILE_COUNT_KEY, indexKey } from '../../../src/state/value-files/file-index.ts'
import { decodePointer, encodePointer } from '../../../src/state/value-files/pointer.ts'
import { keysOf, linesOf, Rig, STATE, valueFor } from './rig.ts'

const FIRST_FILE = `${STATE}/values/00000001.val`
const keys = keysOf(24)

/** Three files, of which a third is garbage. */
async function withGarbage(seed: number): Promise<Rig> {
  const rig = await Rig.start(seed)
  await rig.set(keys)
  await rig.delete(keys.filter((_, at) => at % 3 === 0))
  return rig
}

/** Crashes before step `crashAt` of the disk or the engine. Returns false if the work ends earlier. */
function crashDuring(
  rig: Rig,
  crashAt: number,
  powerLoss: boolean,
  work: () => Promise<unknown>,
): Promise<boolean> {
  return new Promise((resolve) => {
    let step = 0
    const count = () => {
      if (step++ !== crashAt) return
      rig.crash(powerLoss)
      resolve(true)
    }
    rig.onStep = rig.disk.onBoundary = count
    work().then(
      () => resolve(false),
      () => {},
    )
  }).finally(() => {
    rig.onStep = rig.disk.onBoundary = () => {}
  })
}

function laterUnlessCrashed(rig: Rig, ms: number): Promise<void> {
  const { disk } = rig.disk
  return new Promise((resolve) => void rig.sleep(ms).then(() => rig.disk.disk === disk && resolve()))
}

it.each([
  ['a checkpoint', (rig: Rig) => rig.set(keys)],
  ['a collection', (rig: Rig) => rig.collectAll()],
  [
    'a checkpoint beside a collection',
    (rig: Rig) => Promise.all([rig.collectAll(), laterUnlessCrashed(rig, 8).then(() => rig.set(keys))]),
  ],
])('a crash at any step of %s loses nothing, and leaves no file behind', async (_, work) => {
  for (let seed = 0; seed < 4; seed += 1) {
    let crashAt = 0
    for (; ; crashAt += 1) {
      const rig = await withGarbage(seed)
      const after = linesOf(new Map(keys.map((key) => [key, valueFor(key, rig.version)])))
      if (!(await crashDuring(rig, crashAt, seed > 0, () => work(rig)))) break
      // The second power loss takes what the first start has read from the page cache.
      await rig.open()
      const found = await rig.contents()
      await rig.restart()
      expect([rig.store.damage, rig.store.damagedGroups, await rig.contents()]).toEqual([null, [], found])
      expect([rig.expected(), after], `seed ${seed}, step ${crashAt}`).toContainEqual(found)
      await rig.delete(keys)
      await rig.collectAll()
      expect(rig.disk.paths()).toEqual([])
    }
    expect(crashAt).toBeGreaterThan(15)
  }
})

it.each(['create', 'write', 'sync', 'syncDirectory'] as const)(
  'a failed %s of a value file fails the store, and loses nothing',
  async (operation) => {
    for (const work of [(rig: Rig) => rig.set(keys), (rig: Rig) => rig.collectAll()]) {
      const rig = await withGarbage(1)
      rig.disk.failNext(operation, 1, 'EIO')
      await expect(work(rig)).rejects.toThrow(StoreFailedError)
      await expect(rig.store.nextGeneration()).rejects.toThrow(/injected EIO/)
      await rig.restart()
      expect(await rig.contents()).toEqual(rig.expected())
    }
  },
)

it('closing the store waits for the files that are being written', async () => {
  const rig = await withGarbage(1)
  const closed = new Promise((resolve) => {
    rig.disk.onBoundary = () => resolve(rig.sleep(0).then(() => rig.store.close()))
  })
  const collected = rig.collectAll().catch((error) => error)
  await closed
  rig.disk.onBoundary = (operation) => expect.fail(`${operation} after closing`)
  expect(await collected).toBeInstanceOf(StoreFailedError)
  await rig.sleep(100)
  rig.disk.onBoundary = null
  await rig.open()
  expect(await rig.contents()).toEqual(rig.expected())
})

/** The first file has four values of group 1, and then four of group 2. */
async function twoGroupsInOneFile(): Promise<Rig> {
  const rig = await Rig.start()
  const changes = keysOf(4).map((key) => row(key, valueFor(key, 0)))
  await rig.store.checkpoint(
    [1, 2].map((group) => ({ head: head(group, rig.generation, 0), changes })),
    0,
  )
  for (const model of rig.models.values()) for (const key of keysOf(4)) model.set(key, valueFor(key, 0))
  expect(rig.disk.paths()).toHaveLength(1)
  return rig
}

const groupsWithShortFiles = (rig: Rig): number[] => rig.store.shortFiles.flatMap(({ groups }) => groups)

const damages = {
  'a flipped bit': (rig: Rig, file: string) => rig.disk.flipBits(file, 750, 4),
  'a truncated file': (rig: Rig, file: string) => rig.disk.truncate(file, 799),
  'a missing file': (rig: Rig, file: string) => rig.disk.lose(file),
}

it.each([
  ['a flipped bit', [2], []],
  ['a truncated file', [2], [2]],
  ['a missing file', [1, 2], [1, 2]],
])(
  '%s fails the reads of the groups that need the bytes, and is never a miss',
  async (damage, groups, atStart) => {
    const rig = await twoGroupsInOneFile()
    await rig.store.close()
    damages[damage](rig, rig.disk.paths()[0])
    await rig.open()
    expect([rig.store.damage, rig.store.damagedGroups, groupsWithShortFiles(rig)]).toEqual([
      null,
      [],
      atStart,
    ])
    const walk = {
      kind: 1,
      slots: [7],
      key: new Uint8Array(),
      prefix: new Uint8Array(),
      limit: 9,
      bytesMax: 9_999,
    }
    for (const group of [1, 2]) {
      const reads = [
        () => valueOf(rig.store, group, rig.generation, 'k0003'),
        () => rig.contents(group),
        () => rig.store.walk(group, rig.generation, walk),
        () => rig.store.scan(group, rig.generation, { ...walk, slot: 7 }),
      ]
      for (const read of reads) {
        const error = await read().then(
          () => null,
          (thrown) => thrown,
        )
        expect(error instanceof DamagedRowError ? error.group : error).toBe(
          groups.includes(group) ? group : null,
        )
      }
    }
  },
)

it.each(Object.keys(damages))(
  'after %s, a collection reports and keeps the damaged rows, and frees the file once their replica is dropped',
  async (damage) => {
    const rig = await twoGroupsInOneFile()
    damages[damage](rig, rig.disk.paths()[0])
    await rig.delete(keysOf(4), 1)
    await rig.collectAll()
    expect([[...rig.reported], rig.store.damagedGroups]).toEqual([[2], [2]])
    await expect(valueOf(rig.store, 2, rig.generation, 'k0003')).rejects.toThrow(DamagedRowError)
    await rig.store.forget(2, 9)
    await rig.restart()
    expect([rig.store.damagedGroups, await rig.store.strayGenerations()]).toEqual([
      [],
      [{ group: 2, generation: rig.generation }],
    ])
    await rig.collectAll()
    expect(rig.store.damagedGroups).toEqual([])
    await rig.store.dropGeneration(2, rig.generation)
    await rig.collectAll()
    await rig.restart()
    expect([rig.store.damage, rig.disk.paths()]).toEqual([null, []])
  },
)

it('a short file is no stray file, and does not keep obsolete files', async () => {
  const rig = await twoGroupsInOneFile()
  await rig.set(['dead'])
  rig.store.openSnapshot(1, rig.generation)
  await rig.delete(['dead'])
  await rig.collectAll()
  expect(rig.disk.paths()).toHaveLength(2)
  damages['a truncated file'](rig, FIRST_FILE)
  await rig.restart()
  expect([groupsWithShortFiles(rig), rig.disk.paths()]).toEqual([[2], [FIRST_FILE]])
})

it.each(['a flipped bit', 'a truncated file'])('%s among dead values harms nothing', async (damage) => {
  const rig = await twoGroupsInOneFile()
  await rig.delete(['k0003'], 2)
  damages[damage](rig, rig.disk.paths()[0])
  await rig.restart()
  expect([rig.store.damagedGroups, groupsWithShortFiles(rig)]).toEqual([[], []])
  await rig.collectAll()
  expect([await rig.contents(1), await rig.contents(2), rig.disk.usedBytes]).toEqual([
    rig.expected(1),
    rig.expected(2),
    700,
  ])
})

const sealedOf = (rig: Rig, key: Uint8Array): Uint8Array =>
  rig.world.rows(STATE).find(([each]) => Buffer.compare(each, key) === 0)[1]

it.each([
  ['pointer', (rig: Rig) => rowKey(1, rig.generation, { kind: 1, slot: 7, key: Buffer.from('k0001') })],
  ['index', () => indexKey(1)],
])('a damaged %s never makes a live value count as dead', async (_, keyOf) => {
  for (let at = 0; at < 24; at += 1) {
    const rig = await withGarbage(1)
    const key = keyOf(rig)
    const sealed = sealedOf(rig, key)
    rig.world.tamper(STATE, key, flipped(sealed, at))
    await rig.collectAll()
    expect(rig.disk.paths()).toContain(FIRST_FILE)
    rig.world.tamper(STATE, key, sealed)
    expect(await rig.contents()).toEqual(rig.expected())
  }
})

it('a pointer that is damaged while its value is being copied keeps its file', async () => {
  const rig = await Rig.start()
  await rig.set(keysOf(8))
  await rig.delete(['k0000'])
  const key = rowKey(1, rig.generation, { kind: 1, slot: 7, key: Buffer.from('k0001') })
  const sealed = sealedOf(rig, key)
  rig.disk.onBoundary = () => rig.world.tamper(STATE, key, flipped(sealed, 0))
  await rig.collectAll()
  rig.disk.onBoundary = null
  rig.world.tamper(STATE, key, sealed)
  await rig.restart()
  expect(await rig.contents()).toEqual(rig.expected())
})

it('a store that has lost an index or the number of its files is damaged, and removes no file', async () => {
  for (const key of [indexKey(1), FILE_COUNT_KEY])
    for (const isLost of [true, false]) {
      const rig = await withGarbage(1)
      const files = rig.disk.paths()
      rig.world.tamper(STATE, key, isLost ? null : flipped(sealedOf(rig, key), 3))
      await rig.restart()
      expect(rig.store.damage).toMatch(/value file/)
      await expect(rig.store.removeStrayFiles()).rejects.toThrow(StoreFailedError)
      await rig.collectAll()
      expect([rig.disk.paths(), await rig.contents()]).toEqual([files, rig.expected()])
    }
})

it('no value passes for a pointer, not even the bytes of one, and no pointer for a value', async () => {
  const numbers = { file: fc.maxSafeNat(), offset: fc.nat(), length: fc.nat(), checksum: fc.nat() }
  await fc.assert(
    fc.property(fc.record({ key: fc.uint8Array({ minLength: 15 }), ...numbers }), (pointer) => {
      const sealed = encodePointer(pointer)
      expect(decodePointer(pointer.key, sealed)).toEqual({ ...pointer })
      expect(verifyChecksum(pointer.key, sealed)).toBeNull()
      for (const value of [sealed, sealed.subarray(0, -4)])
        expect(decodePointer(pointer.key, appendChecksum(pointer.key, value))).toBeNull()
    }),
  )
})
