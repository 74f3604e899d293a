// Sectors that a disk cannot read any more are damage of the replicas whose bytes are there (rule 12).
import { type Disk, DiskError, type DiskFile } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { segmentOf } from '../../src/log/position.ts'
import { segmentName } from '../../src/log/segment-files.ts'
import { created, entries, logOf, replicaOf, Rig } from './rig.ts'

interface BadSector {
  file: string
  at: number
}

/** Makes reads of `bad` fail from now on; `open` reports how many files of the log are open. */
function spoil(rig: Rig, bad: BadSector): { readonly open: () => number } {
  let open = 0
  const { disk } = rig.world
  const watched = (path: string, file: DiskFile): DiskFile => {
    if (!path.endsWith('.seg')) return file
    open += 1
    return {
      ...file,
      read: (position, length) => {
        if (path === bad.file && position <= bad.at && bad.at < position + length)
          throw new DiskError('EIO', 'read: input/output error')
        return file.read(position, length)
      },
      close: () => {
        open -= 1
        file.close()
      },
    }
  }
  const spoilt: Disk = {
    ...disk,
    open: (path) => watched(path, disk.open(path)),
    create: (path) => watched(path, disk.create(path)),
  }
  Object.defineProperty(rig.world, 'disk', { value: spoilt, configurable: true })
  return { open: () => open }
}

/** Writes two groups; each batch holds entries of one of them alone. */
async function filled(rig: Rig): Promise<void> {
  const storage = await rig.open()
  await rig.put(storage, created(1), created(2))
  for (let index = 1; index <= 12; index += 1) {
    await rig.put(storage, entries(1, index, index, 1, 9_000))
    await rig.put(storage, entries(2, index, index, 1, 9_000))
  }
  await rig.idle()
  await storage.close()
}

test('an unreadable sector at start quarantines only the replica whose entries it held', async () => {
  const rig = new Rig()
  await filled(rig)
  const bad = { file: rig.segments().at(-2) ?? '', at: 40 * 1024 }
  spoil(rig, bad)
  const storage = await rig.open()
  const live = replicaOf(storage, 1)?.state === 'live' ? 1 : 2
  expect(replicaOf(storage, live)?.state).toBe('live')
  expect(replicaOf(storage, 3 - live)?.state).toBe('condemned')
  expect(logOf(storage, live)).toHaveLength(12)
  expect(replicaOf(storage, 3 - live)?.reason).toContain('damaged')
})

test('an unreadable sector after the last known sync quarantines its replica instead of passing as a torn write', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  await rig.put(storage, created(1))
  await rig.idle()
  await rig.put(storage, entries(1, 1, 1, 1, 9_000))
  const end = storage.log.stats.bytesWritten
  rig.world.crash({ powerLoss: true })
  spoil(rig, { file: rig.segments()[0] ?? '', at: end - 5_000 })
  expect(replicaOf(await rig.open(), 1)?.state).toBe('condemned')
})

test('an unreadable sector in a running node fails only the affected read, with DamageError', async () => {
  const rig = new Rig({ segmentBytes: 8 * 1024 * 1024 })
  const bad = { file: '', at: 0 }
  spoil(rig, bad)
  const storage = await rig.open()
  await rig.put(storage, created(1))
  for (let index = 1; index <= 60; index += 1) await rig.put(storage, entries(1, index, index, 1, 100_000))
  bad.file = rig.segments()[0] ?? ''
  bad.at = 200_000
  expect(() => storage.log.entries(1, 1, 5, 1_000_000)).toThrow(
    expect.objectContaining({ name: 'DamageError' }),
  )
  expect(storage.log.entries(1, 20, 20, 1_000_000)).toHaveLength(1)
  expect(rig.failures).toEqual([])
})

test('a start that fails while it reads the log leaves no file open', async () => {
  const rig = new Rig()
  await filled(rig)
  const { open } = spoil(rig, { file: '', at: 0 })
  const last = rig.segments().at(-1) ?? ''
  const { disk } = rig.world
  Object.defineProperty(rig.world, 'disk', {
    value: {
      ...disk,
      open: (path: string) => {
        if (path === last) throw new DiskError('EMFILE', 'too many open files')
        return disk.open(path)
      },
    } satisfies Disk,
  })
  await expect(rig.open()).rejects.toMatchObject({ code: 'EMFILE' })
  expect(open()).toBe(0)
})

test('a segment with an unreadable first block counts as damaged, not as unused', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  await rig.put(storage, created(1))
  const before = storage.log.stats.segments
  for (let index = 1; storage.log.stats.segments < before + 2; index += 1) {
    const ticket = storage.log.append(entries(1, index, index, 1, 9_000))
    storage.log.flush()
    // The wait ends here: `node.json` must not name the newest segment yet.
    while (rig.syncedTicket < ticket) await Promise.resolve()
  }
  const newest = segmentName(segmentOf(storage.log.syncedPosition))
  rig.world.crash({ powerLoss: true })
  spoil(rig, { file: rig.segments().find((path) => path.endsWith(newest)) ?? '', at: 0 })
  expect(replicaOf(await rig.open(), 1)?.state).toBe('condemned')
})
