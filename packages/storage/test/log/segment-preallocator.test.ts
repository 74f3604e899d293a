// How many zeros are written before the log needs them.
import { createMemoryDisk, type Disk } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { SEGMENT_MAX } from '../../src/log/position.ts'
import { makeSegment, SegmentPreallocator } from '../../src/log/segment-preallocator.ts'

const MIB = 1024 * 1024
/** No space can be freed, and no time passes. */
const surroundings = {
  clock: { monotonicMs: () => 0, wallMs: () => 0 },
  releaseSpace: () => false,
  onLowSpace: () => {},
}

/** Makes a disk that keeps only the lengths of what is written. */
function measuringDisk(): Disk {
  const { disk } = createMemoryDisk()
  return {
    ...disk,
    create: () => ({
      size: () => 0,
      write: () => {},
      read: () => new Uint8Array(0),
      datasync: async () => {},
      close: () => {},
    }),
    syncDirectory: async () => {},
  }
}

test('the segments of a boot double in size up to the full size, so that a restart writes few zeros', async () => {
  const made: number[] = []
  const ready: (() => void)[] = []
  const supply = new SegmentPreallocator({
    disk: measuringDisk(),
    directory: '/log',
    segmentBytes: 40 * MIB,
    firstNumber: 7,
    ...surroundings,
    ready: () => ready.shift()?.(),
    noSpace: () => {},
    failed: (error) => {
      throw error
    },
  })
  for (let at = 0; at < 5; at += 1) {
    const next = new Promise<void>((resolve) => ready.push(resolve))
    const taken = supply.take()
    if (taken !== null) made.push(taken.bytes / MIB)
    supply.refill()
    await next
  }
  await supply.close()
  expect(made).toEqual([8, 16, 32, 40])
})

test('makeSegment rejects with LOG_ENDED after the last segment that a batch header can name', async () => {
  const options = { ...surroundings, disk: measuringDisk(), directory: '/log' }
  const last = await makeSegment(options, SEGMENT_MAX, MIB)
  expect(last.number).toBe(SEGMENT_MAX)
  await expect(makeSegment(options, SEGMENT_MAX + 1, MIB)).rejects.toMatchObject({
    code: 'LOG_ENDED',
  })
})

test('a segment that is needed at once is created even if there is too little space for a spare segment', async () => {
  const { disk } = createMemoryDisk({ capacityBytes: 20 * MIB })
  disk.makeDirectory('/log')
  const reported: string[] = []
  const ended = new Promise<void>((resolve) => {
    const report = (what: string) => () => {
      reported.push(what)
      resolve()
    }
    const supply = new SegmentPreallocator({
      disk,
      directory: '/log',
      segmentBytes: 16 * MIB,
      firstNumber: 1,
      ...surroundings,
      ready: report('ready'),
      noSpace: report('noSpace'),
      failed: report('failed'),
    })
    // Both come within one turn, as after a sync with more to write than the segment holds.
    supply.refill()
    expect(supply.take()).toBe(null)
  })
  await ended
  expect(reported).toEqual(['ready'])
})

test('a segment gets its full size on a disk that has no writeZeros', async () => {
  const { disk } = createMemoryDisk()
  disk.makeDirectory('/log')
  const plain: Disk = {
    ...disk,
    create: (name) => {
      const file = disk.create(name)
      delete file.writeZeros
      return file
    },
  }
  const bytes = 2 * MIB + 4_096
  const { file } = await makeSegment({ ...surroundings, disk: plain, directory: '/log' }, 1, bytes)
  expect(file.size()).toBe(bytes)
})
