// The space that the log takes: over many starts, and on a nearly full disk.
import { expect, test } from 'vitest'
import { compacted, created, entries, hardState, head, replicaOf, Rig, settle } from './rig.ts'

const KIB = 1024
const MIB = 1024 * KIB

test('the log of a node that writes little does not grow with the number of restarts', async () => {
  const rig = new Rig()
  for (let boot = 1; boot <= 40; boot += 1) {
    const storage = await rig.open()
    if (boot === 1) await rig.put(storage, created(1))
    expect(replicaOf(storage, 1)?.state ?? 'live').toBe('live')
    await rig.put(storage, entries(1, boot, boot, 1))
    // The host takes a checkpoint of the groups that keep the log long.
    for (const { group, index } of storage.log.compactionWanted()) {
      rig.content.checkpointNumber += 1
      rig.content.heads = [head(group, index)]
      await rig.put(storage, compacted(group, index, 1, rig.content.checkpointNumber))
    }
    for (let step = 0; step < 5; step += 1) await rig.idle()
    expect(rig.segments().length).toBeLessThanOrEqual(6)
    rig.world.crash({ powerLoss: boot % 2 === 0 })
  }
})

test('on a nearly full disk, the log leaves the free space to the state store until it needs a new segment', async () => {
  const rig = new Rig({ segmentBytes: 16 * MIB, capacityBytes: 4_000 * MIB })
  const storage = await rig.open()
  await rig.put(storage, created(1))
  await settle()
  const made: string[] = []
  rig.world.onBoundary = (operation, file) => {
    if (operation === 'create' && file.endsWith('.seg')) made.push(file)
  }
  rig.world.capacityBytes = rig.world.usedBytes + 14 * MIB
  const free = () => rig.world.capacityBytes - rig.world.usedBytes
  // The log takes the prepared segment; there is no room for another one beside the space that is kept free for others.
  let index = 0
  while (storage.log.stats.segments < 2) {
    index += 1
    await rig.put(storage, entries(1, index, index, 1, 500 * KIB))
    expect(index).toBeLessThan(60)
  }
  for (let term = 2; term < 200; term += 1) await rig.put(storage, hardState(1, term, null))
  // The ballast made room for a short segment.
  expect(made.length).toBeLessThanOrEqual(1)
  expect(free()).toBeGreaterThan(13 * MIB)
  // Now the log cannot go on without another segment.
  while (storage.log.stats.segments < 3) {
    index += 1
    await rig.put(storage, entries(1, index, index, 1, 500 * KIB))
    for (let turn = 0; turn < 20; turn += 1) await settle()
    expect(index).toBeLessThan(120)
  }
  expect(rig.failures).toEqual([])
  expect(made.length).toBeLessThanOrEqual(3)
  expect(free()).toBeGreaterThan(5 * MIB)
})

test('a log that needs a segment and has no spare segment uses the remaining space and continues', async () => {
  for (const size of [300, 450, 500, 555, 700]) {
    const rig = new Rig({ segmentBytes: 16 * MIB, capacityBytes: 4_000 * MIB })
    const storage = await rig.open()
    await rig.put(storage, created(1))
    await settle()
    rig.world.capacityBytes = rig.world.usedBytes + 3 * MIB
    for (let index = 1; storage.log.stats.segments < 3; index += 1) {
      storage.log.append(hardState(1, index + 2, null))
      storage.log.flush()
      // This record comes while the sync is in flight.
      storage.log.append(entries(1, index, index, 1, size * KIB))
      storage.log.flush()
      for (let turn = 0; turn < 20; turn += 1) await settle()
      expect({ size, failures: rig.failures }).toEqual({ size, failures: [] })
      expect(index).toBeLessThan(150)
    }
  }
})

test('lowOnSpace clears soon after a briefly full disk has space again', async () => {
  const rig = new Rig({ segmentBytes: 16 * MIB, capacityBytes: 4_000 * MIB })
  const storage = await rig.open()
  await rig.put(storage, created(1))
  await settle()
  let wasFull = false
  rig.world.onBoundary = (operation, file) => {
    if (wasFull || operation !== 'create' || !file.endsWith('.seg')) return
    wasFull = true
    rig.world.capacityBytes = rig.world.usedBytes + 2 * MIB
  }
  for (let index = 1; storage.log.stats.segments < 2; index += 1)
    await rig.put(storage, entries(1, index, index, 1, 500 * KIB))
  for (let turn = 0; turn < 50; turn += 1) await settle()
  expect(wasFull).toBe(true)
  rig.world.capacityBytes = 4_000 * MIB
  const low: boolean[] = []
  for (let step = 0; step < 20; step += 1) {
    await rig.time.run(500)
    await rig.put(storage, hardState(1, 2 + step, null))
    low.push(storage.lowOnSpace)
  }
  expect(low.lastIndexOf(true)).toBeLessThan(4)
})

test('the ballast is kept until it is needed, so a node with a full disk can be restarted', async () => {
  const rig = new Rig({ segmentBytes: 16 * MIB, capacityBytes: 4_000 * MIB })
  const storage = await rig.open()
  await rig.put(storage, created(1))
  await settle()
  rig.world.capacityBytes = rig.world.usedBytes + 17 * MIB
  for (let index = 1; storage.log.stats.segments < 2; index += 1)
    await rig.put(storage, entries(1, index, index, 1, 500 * KIB))
  for (let turn = 0; turn < 20; turn += 1) await settle()
  rig.world.crash({ powerLoss: false })
  // Others take the rest of the space.
  rig.world.capacityBytes = rig.world.usedBytes
  expect(replicaOf(await rig.open(), 1)?.state).toBe('live')
})
