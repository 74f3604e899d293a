// Space is refused before it is missing (rule 15, G10).
import { createMemoryDisk, type MemoryDisk } from '@quorate/runtime'
import zlib from 'node:zlib'
import { expect, test } from 'vitest'
import { DISK_BYTES_MIN, diskLimitsFor } from '../src/disk-limits.ts'
import { LOW_SPACE_BYTES, SPACE_CHECK_MS } from '../src/log/limits.ts'
import { DiskSpaceMonitor } from '../src/disk-space.ts'

const SEGMENT_BYTES = 64 * 1024
const MIB = 1024 * 1024
const DIR_ID = Buffer.alloc(16, 7)

interface World {
  readonly disk: MemoryDisk
  readonly space: DiskSpaceMonitor
  /** Returns whether space is low with that many bytes free, asked after the pause between two checks. */
  readonly isLowWith: (freeBytes: number) => boolean
  readonly checkNow: (freeBytes: number) => boolean
}

function worldOf(capacityBytes: number): World {
  const disk = createMemoryDisk({ capacityBytes })
  disk.disk.makeDirectory('/data')
  let now = 0
  const clock = { monotonicMs: () => now, wallMs: () => 0 }
  const { lowBytes } = diskLimitsFor(capacityBytes)
  const space = new DiskSpaceMonitor({
    disk: disk.disk,
    clock,
    directory: '/data',
    ballastBytes: SEGMENT_BYTES,
    lowBytes,
  })
  const checkNow = (freeBytes: number): boolean => {
    disk.capacityBytes = disk.usedBytes + freeBytes
    return space.isLow
  }
  const isLowWith = (freeBytes: number): boolean => {
    now += SPACE_CHECK_MS
    return checkNow(freeBytes)
  }
  return { disk, space, isLowWith, checkNow }
}

test('G10: a disk counts as low on space below 1 GiB free, and recovers when space is freed', () => {
  const { isLowWith } = worldOf(4 * LOW_SPACE_BYTES)
  expect(isLowWith(LOW_SPACE_BYTES)).toBe(false)
  expect(isLowWith(LOW_SPACE_BYTES - 1)).toBe(true)
  expect(isLowWith(LOW_SPACE_BYTES)).toBe(false)
})

test('G10: a large disk that is nearly full at start counts as low on space, and is not taken for a small disk', () => {
  const disk = createMemoryDisk({ capacityBytes: 100 * LOW_SPACE_BYTES })
  disk.disk.makeDirectory('/data')
  const clock = { monotonicMs: () => 0, wallMs: () => 0 }
  const full = { ...disk.disk, freeBytes: () => LOW_SPACE_BYTES - 1 }
  const { lowBytes } = diskLimitsFor(full.totalBytes('/data'))
  const space = new DiskSpaceMonitor({
    disk: full,
    clock,
    directory: '/data',
    ballastBytes: SEGMENT_BYTES,
    lowBytes,
  })
  expect(space.isLow).toBe(true)
})

test('G10: a small disk counts as low on space when less than three eighths of it are free', () => {
  const { isLowWith } = worldOf(20 * SEGMENT_BYTES)
  expect(isLowWith(7.5 * SEGMENT_BYTES)).toBe(false)
  expect(isLowWith(7.5 * SEGMENT_BYTES - 1)).toBe(true)
})

test('the low-space reserve of any disk fits two checkpoints, a LevelDB compaction and two segments', () => {
  for (let totalBytes = DISK_BYTES_MIN; totalBytes < 2 ** 44; totalBytes *= 1.1) {
    const { lowBytes, dirtyBytesMax, tableScale, segmentBytesMax } = diskLimitsFor(totalBytes)
    const segmentBytes = Math.min(segmentBytesMax, 64 * MIB)
    // A table and the dozen below it; or four tables of the first level and all of the next one.
    const merged = Math.max(12 * 8 * MIB * tableScale, 4 * 16 * MIB * tableScale + 10 * MIB)
    expect(2 * dirtyBytesMax + merged + 2 * segmentBytes).toBeLessThanOrEqual(lowBytes)
  }
})

test('G10: hasHeadroomAfter allows a write of at most half of the free space', () => {
  const { disk, space } = worldOf(4 * LOW_SPACE_BYTES)
  disk.capacityBytes = disk.usedBytes + 3_000
  expect([space.hasHeadroomAfter(1_500), space.hasHeadroomAfter(1_501)]).toEqual([true, false])
})

test('the monitor asks the file system for its free space at most once a second', () => {
  const { isLowWith, checkNow } = worldOf(20 * SEGMENT_BYTES)
  expect(isLowWith(8 * SEGMENT_BYTES)).toBe(false)
  expect(checkNow(SEGMENT_BYTES)).toBe(false)
  expect(isLowWith(SEGMENT_BYTES)).toBe(true)
})

test('the ballast file is deleted as soon as the free space is smaller than the ballast', async () => {
  const { disk, space, isLowWith } = worldOf(20 * SEGMENT_BYTES)
  await space.ensureBallast(DIR_ID)
  expect(disk.paths()).toEqual(['/data/ballast'])
  expect(isLowWith(SEGMENT_BYTES)).toBe(true)
  expect(disk.paths()).toEqual(['/data/ballast'])
  expect(isLowWith(SEGMENT_BYTES - 1)).toBe(true)
  expect(disk.paths()).toEqual([])
  expect(space.release()).toBe(false)
})

test('the ballast cannot be compressed, or deduplicated against the ballast of another directory', async () => {
  const contents = await Promise.all(
    [DIR_ID, Buffer.alloc(16, 8)].map(async (dirId) => {
      const { disk, space } = worldOf(20 * SEGMENT_BYTES)
      await space.ensureBallast(dirId)
      return Buffer.from(disk.readFile('/data/ballast'))
    }),
  )
  for (const content of contents) {
    expect(content).toHaveLength(SEGMENT_BYTES)
    expect(zlib.deflateSync(content, { level: 9 }).length).toBeGreaterThanOrEqual(SEGMENT_BYTES)
  }
  expect(zlib.deflateSync(Buffer.concat(contents)).length).toBeGreaterThanOrEqual(2 * SEGMENT_BYTES)
})

test('a ballast of zeros from an earlier release or a partial ballast is replaced, and a complete ballast is kept', async () => {
  for (const [old, bytes] of [
    [Buffer.alloc(SEGMENT_BYTES), SEGMENT_BYTES],
    [Buffer.alloc(SEGMENT_BYTES / 2, 1), SEGMENT_BYTES],
    [Buffer.alloc(SEGMENT_BYTES, 1), 0],
  ] as const) {
    const { disk, space } = worldOf(20 * SEGMENT_BYTES)
    disk.disk.create('/data/ballast').write([old], 0)
    disk.disk.create('/data/ballast.new').write([old], 0)
    let written = 0
    disk.onBoundary = (operation) => {
      if (operation === 'write') written += SEGMENT_BYTES
    }
    await space.ensureBallast(DIR_ID)
    expect([disk.paths(), written]).toEqual([['/data/ballast'], bytes])
    expect(disk.readFile('/data/ballast').some((byte) => byte !== 0)).toBe(true)
  }
})

test('a crash while the ballast is replaced leaves a ballast, and the next start removes any temporary file', async () => {
  for (let crashAt = 1; crashAt <= 6; crashAt += 1) {
    const { disk, space } = worldOf(20 * SEGMENT_BYTES)
    disk.disk.create('/data/ballast').write([Buffer.alloc(SEGMENT_BYTES)], 0)
    await disk.disk.syncDirectory('/data')
    let boundaries = 0
    disk.onBoundary = () => {
      boundaries += 1
      if (boundaries === crashAt) disk.crash({ powerLoss: true })
    }
    void space.ensureBallast(DIR_ID).catch(() => {})
    for (let turn = 0; turn < 20; turn += 1) await Promise.resolve()
    disk.onBoundary = null
    expect(disk.paths()).toContain('/data/ballast')
    const clock = { monotonicMs: () => 0, wallMs: () => 0 }
    const next = new DiskSpaceMonitor({
      disk: disk.disk,
      clock,
      directory: '/data',
      ballastBytes: SEGMENT_BYTES,
      lowBytes: 0,
    })
    await next.ensureBallast(DIR_ID)
    expect(disk.paths()).toEqual(['/data/ballast'])
  }
})
