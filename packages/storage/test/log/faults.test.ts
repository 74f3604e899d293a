// Errors of the disk: a failed write or sync ends all writing (rule 11), and space is refused before it is missing (rule 15).
import { expect, test } from 'vitest'
import { created, entries, hardState, key, logOf, replicaOf, Rig, settle } from './rig.ts'

test('G3, G4, G5, G9: a failed write or sync is reported once, and nothing is written or acknowledged after it', async () => {
  let failed = 0
  for (const operation of ['write', 'sync'] as const) {
    for (let nth = 1; nth <= 30; nth += 1) {
      const rig = new Rig({ seed: nth })
      const storage = await rig.open()
      await settle()
      rig.world.failNext(operation, nth, 'EIO')
      for (let index = 0; index < 12 && rig.failures.length === 0; index += 1) {
        storage.log.append(index === 0 ? created(1) : entries(1, index, index, 1, 9000))
        storage.log.flush()
        await settle()
      }
      const acknowledged = rig.syncedTicket
      const writes: string[] = []
      rig.world.onBoundary = (what) => void writes.push(what)
      // If the failure has not come yet, it comes now or not at all.
      const failedBefore = rig.failures.length === 1
      storage.log.append(hardState(1, 1, null))
      storage.log.flush()
      await rig.time.run(1000)
      await storage.close()
      rig.world.onBoundary = null
      expect(failedBefore ? writes : []).toEqual([])
      expect(failedBefore ? rig.syncedTicket : acknowledged).toBe(acknowledged)
      expect(rig.failures.length).toBeLessThanOrEqual(1)
      failed += rig.failures.length
      rig.world.crash({ powerLoss: true })
      // The copy has no planned failure left.
      rig.world = rig.world.copy()
      const again = await rig.open()
      expect(logOf(again, 1).length).toBeGreaterThanOrEqual(acknowledged - 1)
      expect(again.replicas.every(({ log }) => log.state === 'live')).toBe(true)
    }
  }
  expect(failed).toBeGreaterThan(25)
}, 60_000)

test('opening a directory rejects if a sync fails, and the directory can be opened afterwards', async () => {
  for (let nth = 1; nth <= 3; nth += 1) {
    const rig = new Rig()
    rig.world.failNext('sync', nth, 'EIO')
    await expect(rig.open()).rejects.toThrow(/EIO/)
    rig.world.crash({ powerLoss: true })
    rig.content.dirId = null
    await expect(rig.open()).resolves.toBeDefined()
  }
})

test('G10: low space is reported before the disk is full, and the log still accepts writes then', async () => {
  const rig = new Rig({ capacityBytes: 8 * 64 * 1024 })
  const storage = await rig.open()
  await rig.put(storage, created(1))
  expect(storage.lowOnSpace).toBe(false)
  let index = 0
  while (!storage.lowOnSpace) {
    index += 1
    await rig.put(storage, entries(1, index, index, 1, 12_000))
    await rig.time.run(1001)
    expect(rig.failures).toEqual([])
    expect(index).toBeLessThan(60)
  }
  // The log may still write what clients are refused: deletes, membership, terms.
  await rig.put(storage, entries(1, index + 1, index + 1, 1, 5000), hardState(1, 2, 1))
  expect(rig.failures).toEqual([])
  rig.world.capacityBytes *= 4
  await rig.time.run(1001)
  expect(storage.lowOnSpace).toBe(false)
})

/** Writes until the disk is full and the log has failed. */
async function filledUp(): Promise<Rig> {
  const rig = new Rig({ capacityBytes: 8 * 64 * 1024 })
  const storage = await rig.open()
  await rig.put(storage, created(1))
  for (let index = 1; rig.failures.length === 0; index += 1) {
    await rig.put(storage, entries(1, index, index, 1, 12_000))
    expect(index).toBeLessThan(60)
  }
  return rig
}

test('G10: ENOSPC stops the log, and every acknowledged record is recovered once there is space again', async () => {
  const rig = await filledUp()
  expect(rig.failures).toHaveLength(1)
  expect(String(rig.failures[0])).toContain('no space')
  const acknowledged = rig.syncedTicket - 1
  rig.world.crash({ powerLoss: true })
  await expect(rig.open()).rejects.toMatchObject({ code: 'NO_SPACE' })
  rig.world.capacityBytes *= 4
  rig.world.crash({ powerLoss: true })
  expect(logOf(await rig.open(), 1)).toHaveLength(acknowledged)
})

test('the ballast is deleted to make room for a new segment', async () => {
  const rig = new Rig({ capacityBytes: 9 * 64 * 1024 })
  const storage = await rig.open()
  await settle()
  expect(rig.world.paths().filter((path) => path.endsWith('ballast'))).toHaveLength(1)
  await rig.put(storage, created(1))
  for (let index = 1; index <= 34 && rig.failures.length === 0; index += 1) {
    await rig.put(storage, entries(1, index, index, 1, 12_000))
  }
  expect(rig.world.paths().filter((path) => path.endsWith('ballast'))).toHaveLength(0)
})

test("A15: the log's stats report since when a write or sync has been in flight", async () => {
  const rig = new Rig()
  const storage = await rig.open()
  await rig.idle()
  expect(storage.log.stats.busySince).toBeNull()
  storage.log.append(created(1))
  storage.log.flush()
  expect(storage.log.stats.busySince).toBe(rig.time.nowMs)
  await settle()
  expect(storage.log.stats.busySince).toBeNull()
})

test('a new incarnation of a quarantined replica is live after a restart', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  await rig.put(storage, created(1), { kind: 'condemned', ...key(1), reason: 'diverged' })
  await rig.put(storage, created(1, 2), entries(1, 1, 1, 1, 10, 2))
  rig.world.crash({ powerLoss: true })
  expect(replicaOf(await rig.open(), 1)).toMatchObject({ state: 'live', incarnation: 2, lastIndex: 1 })
})

test('G10: starts that fail for lack of space leave no extra segments behind', async () => {
  const rig = await filledUp()
  rig.world.crash({ powerLoss: false })
  const segments = rig.segments()
  for (let start = 0; start < 3; start += 1) {
    await expect(rig.open()).rejects.toMatchObject({ code: 'NO_SPACE' })
    expect(rig.segments()).toEqual(segments)
    rig.world.crash({ powerLoss: false })
  }
})

test('starts that fail before the log has its first new segment leave no empty segment behind', async () => {
  const rig = new Rig()
  await rig.put(await rig.open(), created(1))
  rig.world.crash({ powerLoss: false })
  const { length } = rig.segments()
  const reported: string[] = []
  for (let nth = 1; nth <= 4; nth += 1) {
    // There are no more descriptors: a directory cannot be opened to be synced.
    rig.world.failNext('syncDirectory', nth, 'EMFILE')
    const error: unknown = await rig.open().then(
      () => null,
      (failure: unknown) => failure,
    )
    expect(error).toMatchObject({ code: 'EMFILE', message: expect.stringContaining('raise its limit') })
    expect(rig.segments()).toHaveLength(length)
    reported.push(String(error))
    rig.world.crash({ powerLoss: false })
  }
  expect(reported.filter((text) => text.includes('a new segment'))).toHaveLength(1)
})
