// EIO in a value file: a bad sector costs only the replica that needs it, and a failing device fails the store.
import { DiskError } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { DamagedRowError, StoreFailedError } from '../../../src/index.ts'
import { valueOf } from '../../../src/state/conformance/world.ts'
import { RETRY_MS } from '../../../src/state/value-files/bad-sectors.ts'
import { keysOf, Rig, STATE } from './rig.ts'

const FIRST_FILE = `${STATE}/values/00000001.val`
/** This byte of the first file belongs to `k0002` of group 1. */
const BAD_BYTE = 250

type Access = { readonly call: 'open' | 'read'; readonly file: string; readonly hasBadByte: boolean }

/** Group 1 has the first file, and group 2 has `otherFiles` more. `fails` returns the code with which an access fails. */
async function started(fails: (access: Access) => string | false, otherFiles = 1): Promise<Rig> {
  const rig = await Rig.start()
  await rig.set(keysOf(6))
  for (let file = 0; file < otherFiles; file += 1) await rig.set(keysOf(2, `${file}-`), 2)
  const check = (access: Access): void => {
    const code = fails(access)
    if (code !== false) throw new DiskError(code, `${access.call} ${access.file}: ${code}`)
  }
  const { disk } = rig.disk
  const openForReading = disk.openForReading.bind(disk)
  disk.openForReading = async (file) => {
    check({ call: 'open', file, hasBadByte: false })
    const handle = await openForReading(file)
    const read = async (buffers, from) => {
      const end = buffers.reduce((sum, { length }) => sum + length, from)
      check({ call: 'read', file, hasBadByte: file === FIRST_FILE && from <= BAD_BYTE && BAD_BYTE < end })
      return handle.read(buffers, from)
    }
    return { ...handle, read }
  }
  return rig
}

const badSector = ({ hasBadByte }: Access) => hasBadByte && 'EIO'
const readBadValue = (rig: Rig) => valueOf(rig.store, 1, rig.generation, 'k0002')

it('a bad sector between live values harms neither reads nor a collection', async () => {
  const rig = await started(badSector)
  await rig.delete(['k0002'])
  expect(await rig.contents()).toEqual(rig.expected())
  await rig.collectAll()
  expect(rig.disk.paths()).not.toContain(FIRST_FILE)
  expect([await rig.contents(), rig.store.damagedGroups]).toEqual([rig.expected(), []])
})

it.each([
  ['a bad sector', badSector, 1],
  ['a bad sector in the only file', badSector, 0],
  ['a file that cannot be opened', ({ file }: Access) => file === FIRST_FILE && 'EIO', 1],
  ['a fault of two files', ({ file }: Access) => /[13]\.val$/.test(file) && 'EIO', 2],
])('%s is damage of the group that needs the value, and of no other', async (_, fails, otherFiles) => {
  const rig = await started(fails, otherFiles)
  const files = rig.disk.paths()
  const error = await readBadValue(rig).catch((thrown) => thrown)
  expect(error).toBeInstanceOf(DamagedRowError)
  expect(error.message).toContain(`byte 200 of ${FIRST_FILE} cannot be read (EIO)`)
  expect([rig.store.damagedGroups, rig.disk.paths()]).toEqual([[1], files])
  await rig.set(['later'], 2)
  expect(await valueOf(rig.store, 2, rig.generation, 'later')).toBe(rig.models.get(2).get('later'))
})

it('collections keep the file of a lost value, and do not read its sector again', async () => {
  let failures = 0
  const rig = await started(({ hasBadByte }) => hasBadByte && ++failures > 0 && 'EIO')
  await rig.delete(['k0000'])
  await rig.collectAll()
  const before = failures
  await rig.collectAll()
  expect([[...rig.reported], failures]).toEqual([[1], before])
  expect(rig.disk.paths()).toContain(FIRST_FILE)
})

it.each(['open', 'read'])('a device whose every %s fails for a moment loses nothing', async (failing) => {
  const rig = await started(({ call }) => call === failing && rig.time.nowMs < endsAt && 'EIO')
  const endsAt = rig.time.nowMs + RETRY_MS / 2
  expect([await rig.contents(), rig.store.damagedGroups]).toEqual([rig.expected(), []])
})

async function expectFailedStore(rig: Rig): Promise<void> {
  await expect(readBadValue(rig)).rejects.toThrow(StoreFailedError)
  expect(rig.store.damagedGroups).toEqual([])
}

it.each([0, 1, 6])('a device that fails every read fails the store, with %i other files', async (others) => {
  await expectFailedStore(await started(() => 'EIO', others))
})

it('a device fails the store also if the page cache still has the other files', async () => {
  const rig = await started(badSector)
  rig.disk.failNext('sync', 1, 'EIO')
  await expectFailedStore(rig)
})

it('a device that only fails reads fails the store, although the page cache has the newest files', async () => {
  await expectFailedStore(await started(({ file }) => /[1-5]\.val$/.test(file) && 'EIO', 8))
})

it.each([
  ['ends', (reads: number) => reads < 3],
  ['begins again', (reads: number) => reads >= 3],
])('an outage that %s with the last read of a value is no bad sector', async (_, isDown) => {
  let reads = 0
  await expectFailedStore(
    await started(({ file, hasBadByte }) => {
      if (hasBadByte) reads += 1
      return (hasBadByte || (file !== FIRST_FILE && isDown(reads))) && 'EIO'
    }),
  )
})

it('any other error fails the store', async () => {
  await expectFailedStore(await started(({ hasBadByte }) => hasBadByte && 'ESTALE'))
})
