// A data directory is recognised as what it is, or refused.
import { expect, test } from 'vitest'
import { DamageError } from '../../src/log/log.ts'
import { StorageRefusedError } from '../../src/failure.ts'
import { NodeFileWriter, readNodeFile } from '../../src/identity.ts'
import { created, DIRECTORY, hardState, replicaOf, Rig } from './rig.ts'

const NODE = `${DIRECTORY}/node.json`

test('each start increments the boot number durably', async () => {
  const rig = new Rig()
  expect((await rig.open()).identity).toMatchObject({ format: 2, boot: 1, clusterId: null, name: 'n1' })
  rig.world.crash({ powerLoss: true })
  const { identity } = await rig.open()
  expect(identity.boot).toBe(2)
  expect(identity.dirId).toMatch(/^[0-9a-f]{32}$/)
})

test('A8: a directory with a log and no node.json is refused', async () => {
  const rig = new Rig()
  await rig.put(await rig.open(), created(1), hardState(1, 5, 1))
  rig.world.crash({ powerLoss: true })
  rig.world.lose(NODE)
  await expect(rig.open()).rejects.toMatchObject({ code: 'DAMAGED' })
})

test('A8: a node.json with any byte changed is either refused or read with its original content', async () => {
  const rig = new Rig()
  const before = (await rig.open()).identity
  rig.world.crash({ powerLoss: true })
  const intact = rig.world
  for (let at = 0; at < intact.sizeOf(NODE); at += 1) {
    rig.world = intact.copy()
    rig.world.flipBits(NODE, at, 1)
    const outcome = await rig.open().then(
      ({ identity }) => identity,
      (error: unknown) => error,
    )
    const same = { format: 2, dirId: before.dirId, clusterId: null, name: 'n1', boot: 2 }
    expect(outcome instanceof StorageRefusedError ? same : outcome).toEqual(same)
  }
})

test('A8, A11: a directory whose segments are all missing is refused as DAMAGED, not treated as new', async () => {
  const rig = new Rig()
  await rig.put(await rig.open(), created(1), hardState(1, 5, 1))
  rig.world.crash({ powerLoss: true })
  for (const file of rig.segments()) rig.world.lose(file)
  await expect(rig.open()).rejects.toMatchObject({ code: 'DAMAGED' })
})

test('a directory cannot be opened again until it is closed', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  await expect(rig.open()).rejects.toMatchObject({ code: 'IN_USE' })
  await storage.close()
  await expect(rig.open()).resolves.toBeDefined()
})

test('the state store of another directory is refused', async () => {
  const rig = new Rig()
  await (await rig.open()).close()
  rig.content.dirId = 'f'.repeat(32)
  await expect(rig.open()).rejects.toMatchObject({ code: 'WRONG_IDS' })
})

test('a directory stores its cluster id durably, and refuses a different id afterwards', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  await storage.adoptCluster('c1')
  await storage.adoptCluster('c1')
  await expect(storage.adoptCluster('c2')).rejects.toMatchObject({ code: 'WRONG_IDS' })
  rig.world.crash({ powerLoss: true })
  expect((await rig.open()).identity.clusterId).toBe('c1')
})

test('a directory from release 507e88b keeps format 1 until raiseFormat changes it durably', async () => {
  const rig = new Rig()
  await (await rig.open()).close()
  const { disk } = rig.world
  const made = readNodeFile(disk, NODE)
  if (made === null) throw new Error('no identity')
  await new NodeFileWriter(disk, NODE, made).change({ format: 1 })
  const storage = await rig.open()
  expect(storage.identity).toMatchObject({ format: 1, boot: 2 })
  await storage.raiseFormat(2)
  rig.world.crash({ powerLoss: true })
  expect((await rig.open()).identity).toMatchObject({ format: 2, dirId: made.dirId, boot: 3 })
})

test.each([3, 4, 7] as const)(
  'a new directory has format 2 until it is raised to %i, and the format is never lowered',
  async (format) => {
    const rig = new Rig()
    const storage = await rig.open()
    expect(storage.identity.format).toBe(2)
    await Promise.all([storage.raiseFormat(format), storage.raiseFormat(2)])
    rig.world.crash({ powerLoss: true })
    expect((await rig.open()).identity.format).toBe(format)
  },
)

test('C7, G8: after a crash at any point of writeFile, a small file has either its old or its new content', async () => {
  for (let crashAt = 1; crashAt <= 8; crashAt += 1) {
    for (const powerLoss of [false, true]) {
      const rig = new Rig({ seed: crashAt })
      const storage = await rig.open()
      await storage.writeFile('map', Buffer.from('old'))
      let boundaries = 0
      rig.world.onBoundary = () => {
        boundaries += 1
        if (boundaries === crashAt) rig.world.crash({ powerLoss })
      }
      const written = await Promise.race([
        storage.writeFile('map', Buffer.from('new content')).then(
          () => true,
          () => false,
        ),
        rig.time.run(1).then(() => false),
      ])
      rig.world.onBoundary = null
      rig.world.crash({ powerLoss: true })
      const found = Buffer.from((await rig.open()).readFile('map') ?? []).toString()
      expect(written ? ['new content'] : ['old', 'new content']).toContain(found)
    }
  }
})

test('readFile throws DamageError for a corrupt small file, and returns null for a missing file', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  expect(storage.readFile('map')).toBeNull()
  await storage.writeFile('map', Buffer.from('content'))
  rig.world.flipBits(`${DIRECTORY}/map`, 6, 1)
  expect(() => storage.readFile('map')).toThrow(DamageError)
  // The exit code of `serve` goes by it.
  expect(() => storage.readFile('map')).toThrow(expect.objectContaining({ code: 'DAMAGED' }))
  expect(() => storage.readFile('../map')).toThrow(RangeError)
  expect(() => storage.readFile('node.json')).toThrow(RangeError)
})

test('A11: the recovered log position does not advance across starts that had no contact with a peer', async () => {
  const rig = new Rig()
  const first = await rig.open()
  await rig.put(first, created(1), hardState(1, 5, 1))
  await first.markPeerContact()
  const reported: number[] = []
  for (let start = 0; start < 3; start += 1) {
    rig.world.crash({ powerLoss: true })
    const storage = await rig.open()
    reported.push(storage.recoveredPosition)
    await rig.put(storage, hardState(1, 6 + start, 1))
  }
  expect(new Set(reported).size).toBe(1)
  expect(reported[0]).toBeGreaterThan(first.recoveredPosition)
  rig.world.crash({ powerLoss: true })
  await (await rig.open()).markPeerContact()
  rig.world.crash({ powerLoss: true })
  expect((await rig.open()).recoveredPosition).toBeGreaterThan(reported[0] ?? Infinity)
})

test('a restored older copy of a directory repeats a boot number and has no higher log position than the original', async () => {
  const rig = new Rig()
  await rig.put(await rig.open(), created(1))
  rig.world.crash({ powerLoss: true })
  const older = rig.world.copy()
  const storage = await rig.open()
  rig.world = older
  const restored = await rig.open()
  expect(restored.identity.boot).toBe(storage.identity.boot)
  expect(restored.log.syncedPosition).toBeLessThanOrEqual(storage.log.syncedPosition)
  expect(replicaOf(restored, 1)?.state).toBe('live')
})
