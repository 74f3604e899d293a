// A used-up quota is a full disk, though the file system reports free space (rule 15, G10).
import { expect, test } from 'vitest'
import { created, entries, hardState, logOf, Rig, settle } from './rig.ts'

const SEGMENT_BYTES = 64 * 1024

function ballast(rig: Rig): string[] {
  return rig.world.paths().filter((path) => path.includes('ballast'))
}

test('the log continues and keeps its ballast if the quota leaves no room to preallocate a spare segment', async () => {
  const rig = new Rig({ segmentBytes: SEGMENT_BYTES })
  const storage = await rig.open()
  await rig.put(storage, created(1))
  await settle()
  rig.world.quotaBytes = rig.world.usedBytes
  for (let index = 1; storage.log.stats.segments < 2; index += 1)
    await rig.put(storage, entries(1, index, index, 1, 12_000))
  for (let turn = 0; turn < 50; turn += 1) await settle()
  await rig.put(storage, hardState(1, 2, null))
  expect(rig.failures).toEqual([])
  expect(ballast(rig)).toHaveLength(1)
})

test('a node whose quota is used up starts by deleting its ballast, and without a ballast reports NO_SPACE', async () => {
  const rig = new Rig({ segmentBytes: SEGMENT_BYTES })
  const storage = await rig.open()
  await rig.put(storage, created(1), entries(1, 1, 3, 1))
  rig.world.crash({ powerLoss: false })
  rig.world.quotaBytes = rig.world.usedBytes
  const removed: string[] = []
  rig.world.onBoundary = (operation, file) => {
    if (operation === 'unlink') removed.push(file)
  }
  expect(logOf(await rig.open(), 1)).toHaveLength(3)
  expect(removed).toContain('/data/n1/ballast')
  rig.world.crash({ powerLoss: false })
  for (const file of ballast(rig)) rig.world.lose(file)
  rig.world.quotaBytes = rig.world.usedBytes
  const refusal = { code: 'NO_SPACE', message: expect.stringContaining('quota is used up') }
  await expect(rig.open()).rejects.toMatchObject(refusal)
  rig.world.crash({ powerLoss: false })
  rig.world.quotaBytes *= 4
  expect(logOf(await rig.open(), 1)).toHaveLength(3)
})

test('a node starts without a ballast if its quota has no room for the ballast', async () => {
  const sizes = [20, 10, 5, 4, 3, 2].map((segments) => segments * SEGMENT_BYTES)
  const found = new Set<number>()
  for (const quotaBytes of sizes) {
    const rig = new Rig({ segmentBytes: SEGMENT_BYTES, quotaBytes })
    await rig.open().then(
      () => found.add(ballast(rig).length),
      (error: unknown) => expect(error).toMatchObject({ code: 'NO_SPACE' }),
    )
  }
  expect([...found]).toEqual([1, 0])
})
