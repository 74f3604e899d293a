// How nodes treat the heads, pages and owner records of collections (docs/internals/collections.md). The trees inside do not matter here.
import {
  COLLECTION_HEADER_BYTES,
  encodeOwnerRecord,
  limits,
  ownerKey,
  pageKey,
  slotOf,
  writeCollectionHeader,
} from '@quorate/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { GarbageCollector } from '../../../src/shard/programs/garbage-collector.ts'
import { bytes, ProgramWorld, put } from '../../support/program-world.ts'
import { codeOf, valueIn } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

/** Returns the effects that create a collection. Each page counts as 88 bytes more than its value. */
function collection(
  key: string,
  number: number,
  pages: number,
  { keepUntil = 0, expiresAt = 0, pinned = false, page = 'twelve bytes' } = {},
) {
  const [slot, id] = [slotOf(bytes(key)), new Uint8Array(8).fill(number)]
  const head = new Uint8Array(COLLECTION_HEADER_BYTES)
  writeCollectionHeader(head, { type: 'list', id, length: pages, pageBytes: (88 + page.length) * pages })
  return [
    put(key, head, { expiresAt, pinned }),
    put(ownerKey(slot, id), encodeOwnerRecord({ key: bytes(key), isDead: false, keepUntil }), { pinned }),
    ...Array.from({ length: pages }, (_, at) => put(pageKey(slot, id, at), page, { pinned })),
  ]
}

const write = async (world: ProgramWorld, key: string, effects) =>
  expect(await world.wait(world.write(key, (host) => ({ effects: effects(host) })))).toBe('OK')

/** Waits until the shard has this many entries, and checks that no more are removed. */
async function expectEntries(world: ProgramWorld, keys: number): Promise<void> {
  await world.cluster.until(`${keys} entries are left`, () => world.shard.keys <= keys, 3_000)
  await world.cluster.run(200)
  expect(world.shard.keys).toBe(keys)
}

it('the pages of a collection are freed however its head disappears, and other collections keep their pages', async () => {
  const world = await ProgramWorld.start()
  await write(world, '{t}', () => collection('{t}kept', 1, 8))
  const create = async (number: number, pages = 5) => {
    await write(world, '{t}', () => collection('{t}c', number, pages))
    await expectEntries(world, 12 + pages)
  }
  await create(2, 600)
  await world.wait(world.native.del('{t}c'))
  await expectEntries(world, 10)
  await create(3)
  await create(4)
  await world.wait(world.native.set('{t}c', 'a string'))
  await expectEntries(world, 11)
  await write(world, '{t}', ({ now }) => collection('{t}c', 5, 5, { expiresAt: now + 300 }))
  await expectEntries(world, 10)
  await write(world, '{t}', () => collection('{t}never', 6, 5).slice(1))
  await expectEntries(world, 10)
  await world.cluster.converged()
})

it('the collector trusts a finding about an unapplied change only after a commit', async () => {
  const world = await ProgramWorld.start()
  await write(world, '{t}', () => collection('{t}c', 1, 8))
  await expectEntries(world, 10)
  await world.wait(world.native.del('{t}c'))
  const before = world.shard.appliedIndex
  world.cluster.isolate(world.leader.name)
  void world.write('{t}', () => ({ effects: collection('{t}c', 1, 8).slice(0, 1) }))
  await world.cluster.run(50)
  world.cluster.heal()
  await world.cluster.until('the head is back', () => world.shard.keys === 10)
  await expectEntries(world, 10)
  expect(world.shard.appliedIndex - before).toBe(2)
})

it('a renamed collection keeps its pages', async () => {
  const world = await ProgramWorld.start()
  await write(world, '{t}', () => collection('{t}old', 1, 8))
  await write(world, '{t}', () => [
    { op: 'delete', key: bytes('{t}old') },
    ...collection('{t}new', 1, 8).slice(0, 2),
  ])
  await expectEntries(world, 10)
})

it('the pages of an unfinished restore are kept until keepUntil, and a later leader then frees them', async () => {
  const world = await ProgramWorld.start()
  await write(world, 'c', ({ now }) => collection('c', 1, 8, { keepUntil: now + 6_000 }).slice(1))
  await world.restart()
  await expectEntries(world, 9)
  await world.cluster.run(4_000)
  await expectEntries(world, 0)
})

it('a scan returns only the head of a collection and skips its pages', async () => {
  const world = await ProgramWorld.start()
  await write(world, 'c', () => collection('c', 1, 500))
  await world.restart()
  const slots = new Uint8Array(2_048)
  slots[slotOf(bytes('c')) >> 3] = 1 << (slotOf(bytes('c')) & 7)
  const page = async (after) =>
    (await world.wait(world.native.scan('', { slots, after, limit: 10 }))).answers[0].result
  const first = await page(bytes(''))
  const second = await page(first.next.after)
  expect([...first.entries, ...second.entries].map(({ key }) => Buffer.from(key).toString())).toEqual(['c'])
})

it.each(['memory', 'disk'])(
  'eviction from %s removes one whole collection, and nothing more while its pages are being freed',
  async (where) => {
    const world = await ProgramWorld.start({ maxBytes: 200_000 })
    const names = ['a', 'b', 'c']
    for (const [at, name] of names.entries()) await write(world, name, () => collection(name, at + 1, 600))
    if (where === 'disk') await world.restart()
    await world.cluster.run(100)
    await world.wait(world.native.set('new', 'x'))
    // The string must have more uses than the collections, which start with one, and get another from the collector's read.
    for (let read = 0; read < 2; read++) await world.wait(world.native.get('new'))
    await world.wait(world.native.set('new', 'x'.repeat(25_000)))
    await expectEntries(world, 2 * 602 + 1)
    expect(world.shard.evictions).toBe(1)
    expect(valueIn(await world.wait(world.native.get('new')))).toHaveLength(25_000)
  },
)

it('the collector frees a collection whose pages together exceed what one program may read', async () => {
  const world = await ProgramWorld.start()
  const [head, ...rows] = collection('c', 1, 35, { page: 'x'.repeat(1_000_000) })
  await write(world, 'c', () => [head, rows[0]])
  for (const row of rows.slice(1)) await write(world, 'c', () => [row])
  await world.wait(world.native.del('c'))
  await expectEntries(world, 0)
})

it.each(['at once', 'after a restart'])(
  'a dead collection that moves to a shard that never had pages is freed %s',
  async (when) => {
    const world = await ProgramWorld.start({}, 2)
    const { cluster } = world
    const slots = world.client.maps.at(-1).map.slots
    const key = ['a', 'b', 'c', 'd', 'e', 'f'].find((one) => slots[slotOf(bytes(one))] === 1)
    // Apply reports no dead owner record, so this is the state in which a collector was interrupted.
    const [, owner, ...pages] = collection(key, 1, 8)
    const dead = put(owner.key, encodeOwnerRecord({ key: bytes(key), isDead: true, keepUntil: 0 }))
    await write(world, key, () => [dead, ...pages])
    await expectEntries(world, 9)
    const adding = vi.spyOn(GarbageCollector.prototype, 'add')
    onTestFinished(() => adding.mockRestore())
    if (when === 'after a restart') adding.mockImplementation(() => {})
    const change = { shards: { do: 'move', from: 1, to: 2, slots: world.shard.slots } }
    expect(await world.wait(cluster.leader(0).node.operate({ do: 'change', change }))).toMatchObject({
      ok: true,
    })
    const target = () => cluster.leader(2)?.shard(2)
    expect(await cluster.time.run(30_000, () => target()?.slots === limits.slots, 50)).toBe(true)
    if (when === 'after a restart') {
      await cluster.run(1_100)
      await cluster.until('the pages are still there', () => target().keys === 9)
      adding.mockRestore()
      for (const machine of cluster.machines) machine.crash({ powerLoss: false })
      cluster.start()
      await cluster.served(2)
    }
    await cluster.until('the pages are freed', () => target()?.keys === 0, 3_000)
  },
)

const QUEUE = '\0db16\0{16}queue'

/** Writes a job as a client does, which tries again while it is refused as overloaded. */
async function addJob(world: ProgramWorld): Promise<string> {
  for (let tries = 0; tries < 100; tries += 1) {
    const effects = [put(`${QUEUE}job`, 'x'.repeat(20_000), { pinned: true })]
    const outcome = await world.wait(world.write(QUEUE, () => ({ effects })))
    if (outcome !== 'refused OVERLOADED') return outcome
    await world.cluster.run(5)
  }
  return 'timed out'
}

it.each(['the same', 'a new'])(
  'a full database takes a write just after it was flushed, at %s leader',
  async (leader) => {
    const world = await ProgramWorld.start({ maxBytes: 200_000 })
    await write(world, QUEUE, () => collection(QUEUE, 1, 950, { pinned: true }))
    expect(await addJob(world)).toBe('databaseFull')
    const adding = vi.spyOn(GarbageCollector.prototype, 'add')
    if (leader === 'a new') adding.mockImplementation(() => {})
    await world.wait(world.native.del(QUEUE))
    adding.mockRestore()
    if (leader === 'a new') await world.restart()
    expect(await addJob(world)).toBe('OK')
  },
)

it('a renamed collection does not let a full database exceed its quota', async () => {
  const world = await ProgramWorld.start({ maxBytes: 200_000 })
  await write(world, QUEUE, () => collection(QUEUE, 1, 950, { pinned: true }))
  const renamed = collection(`${QUEUE}2`, 1, 950, { pinned: true }).slice(0, 2)
  await write(world, QUEUE, () => [{ op: 'delete', key: bytes(QUEUE) }, ...renamed])
  expect(await addJob(world)).toBe('databaseFull')
})

it('full disks accept a trim that writes the remaining pages anew, but not a replacement of similar size', async () => {
  const world = await ProgramWorld.start()
  await write(world, 'c', () => collection('c', 1, 600))
  // The value files of the first checkpoint would take a third of the space that is left.
  await world.cluster.until('all is in a checkpoint', () =>
    world.cluster.machines.every((one) => one.shard(1)?.checkpointIndex === world.leader.shard(1)?.lastIndex),
  )
  await world.cluster.fill(...world.cluster.machines.map(({ disk }) => disk))
  await world.cluster.run(2_000)
  await world.connect()
  const rebuild = (pages: number) =>
    world.wait(world.write('c', () => ({ effects: collection('c', 2, pages), removesFirst: true })))
  expect(await rebuild(500)).toBe('refused DISK_FULL')
  expect(await rebuild(100)).toBe('OK')
})

it('a database beyond its quota accepts a trim that writes the remaining pages anew', async () => {
  const world = await ProgramWorld.start({ maxBytes: 200_000 })
  await write(world, QUEUE, () => collection(QUEUE, 1, 950, { pinned: true }))
  await write(world, QUEUE, () => collection(QUEUE, 2, 300, { pinned: true }))
  await expectEntries(world, 302)
})

it('a full database does not grow by a program that deletes a cached entry of its slot', async () => {
  const world = await ProgramWorld.start({ maxBytes: 200_000 })
  await write(world, QUEUE, () => collection(QUEUE, 1, 950, { pinned: true }))
  await write(world, QUEUE, () => [put('{16}cached', 'x'.repeat(50_000))])
  expect(await addJob(world)).toBe('databaseFull')
  const effects = [
    put(`${QUEUE}job`, 'x'.repeat(20_000), { pinned: true }),
    { op: 'delete', key: bytes('{16}cached') },
  ]
  expect(await world.wait(world.write(QUEUE, () => ({ effects })))).toBe('databaseFull')
})

it('a database is charged only for its own keys of a section', async () => {
  const world = await ProgramWorld.start({ maxBytes: 200_000 })
  const set = (key: string, length: number, evict?: false) => ({
    ...put(key, 'x'.repeat(length)),
    op: 'set',
    condition: { type: 'always' },
    ttl: 0,
    evict,
    notAfter: Infinity,
  })
  const send = async (...sets) =>
    codeOf(
      await world.wait(
        world.native.commands((first) => sets.map((one, at) => ({ ...one, sequence: first + at }))),
      ),
    )
  expect(await send(set(QUEUE, 99_000, false), set('cached', 50_000))).toBe('answers')
  expect(await send(set(`${QUEUE}2`, 1_000, false))).toBe('refused OVERLOADED')
})
