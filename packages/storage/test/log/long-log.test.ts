// Logs beyond segment 2^21, whose positions are no safe integers. crash.test.ts crashes them.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { NodeFileWriter, readNodeFile } from '../../src/identity.ts'
import { isLogPosition, offsetOf, positionOf, SEGMENT_MAX, segmentOf } from '../../src/log/position.ts'
import { listSegments } from '../../src/log/segment-files.ts'
import { directoryFormats } from '../../src/storage.ts'
import { compacted, created, DIRECTORY, entries, logOf, Rig } from './rig.ts'

const LONG = 2 ** 21
const newestSegment = (rig: Rig): number => listSegments(rig.world.disk, `${DIRECTORY}/log`).at(-1) ?? 0

test('each block boundary of each segment has an exact position, also in JSON', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: SEGMENT_MAX }), fc.nat(2 ** 20 - 1), (segment, block) => {
      const offset = block * 4_096
      const position = JSON.parse(JSON.stringify(positionOf(segment, offset))) as number
      expect(BigInt(position)).toBe((BigInt(segment) << 32n) + BigInt(offset))
      expect([segmentOf(position), offsetOf(position), isLogPosition(position)]).toEqual([
        segment,
        offset,
        true,
      ])
    }),
    { examples: [[SEGMENT_MAX, 2 ** 20 - 1]] },
  )
  expect(() => positionOf(LONG, 1)).toThrow('no exact position')
  expect([-4_096, 0.5, 2 ** 53 + 2, 2 ** 64, Infinity, NaN].filter(isLogPosition)).toEqual([])
})

test.each([LONG, 10 ** 8, 10 ** 9, 2 ** 31, SEGMENT_MAX - 10])(
  'a log that has crossed segment %i is read back',
  async (segment) => {
    const rig = new Rig({ firstSegment: segment - 2 })
    const storage = await rig.open()
    await rig.put(storage, created(1))
    for (let index = 1; index <= 4; index += 1) await rig.put(storage, entries(1, index, index, 1, 40_000))
    expect(segmentOf(storage.log.syncedPosition)).toBeGreaterThan(segment)
    await storage.markPeerContact()
    for (let start = 0; start < 2; start += 1) {
      rig.world.crash({ powerLoss: true })
      const again = await rig.open()
      expect([again.damage, again.recoveredPosition]).toEqual([null, storage.log.syncedPosition])
      expect(logOf(again, 1)).toEqual(['1/1', '2/1', '3/1', '4/1'])
      expect(again.log.stats.lifetimeUsed).toBeCloseTo(segment / 2 ** 32, 6)
    }
  },
)

test('a log that reuses its files crosses segment 2^21, and keeps its format', async () => {
  const rig = new Rig({ firstSegment: LONG - 8, retainBytes: 1 })
  const storage = await rig.open()
  await rig.put(storage, created(1))
  for (let index = 1; index <= 12; index += 1)
    await rig.put(storage, entries(1, index, index, 1, 40_000), compacted(1, index, 1, 1))
  expect(newestSegment(rig)).toBeGreaterThan(LONG)
  expect(rig.nodeFile()['format']).toBe(2)
})

test("a stored format 10 belongs to no level, and the format of the cluster's level rises beside it (rule 46)", async () => {
  expect(directoryFormats).not.toContain(10)
  const rig = new Rig({ firstSegment: LONG })
  await (await rig.open()).close()
  const file = `${DIRECTORY}/node.json`
  const stored = readNodeFile(rig.world.disk, file)
  if (stored === null) throw new Error('the directory has no identity')
  await new NodeFileWriter(rig.world.disk, file, stored).change({ hasLevelFormat: true })
  expect(rig.nodeFile()).toMatchObject({ format: 10, levelFormat: 2 })
  const storage = await rig.open()
  expect(storage.identity.format).toBe(2)
  await storage.raiseFormat(8)
  rig.world.crash({ powerLoss: true })
  expect((await rig.open()).identity.format).toBe(8)
  expect(rig.nodeFile()).toMatchObject({ format: 10, levelFormat: 8 })
  rig.world.crash({ powerLoss: true })
  await (await rig.open()).raiseFormat(11)
  rig.world.crash({ powerLoss: true })
  expect((await rig.open()).identity.format).toBe(11)
  expect(rig.nodeFile()).toMatchObject({ format: 11, levelFormat: 11 })

  rig.world.crash({ powerLoss: true })
  const field = '"levelFormat": '
  rig.world.flipBits(file, Buffer.from(rig.world.readFile(file)).indexOf(field) + field.length, 1)
  await expect(rig.open()).rejects.toMatchObject({ code: 'DAMAGED' })
})
