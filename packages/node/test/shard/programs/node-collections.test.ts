// How nodes treat the heads, pages and owner records of collections (docs/internals/collections.md). The trees inside do not matter here.
import {
  COLLECTION_HEADER_BYTES,
  encodeOwnerRecord,
  ownerKey,
  pageKey,
  slotOf,
  writeCollectionHeader,
} from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { bytes, ProgramWorld, put } from '../../support/program-world.ts'
import { valueIn } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

/** Returns the effects that create a collection. Each page counts as 100 bytes. */
function collection(key: string, number: number, pages: number, { keepUntil = 0, expiresAt = 0 } = {}) {
  const [slot, id] = [slotOf(bytes(key)), new Uint8Array(8).fill(number)]
  const head = new Uint8Array(COLLECTION_HEADER_BYTES)
  writeCollectionHeader(head, { type: 'list', id, length: pages, pageBytes: 100 * pages })
  return [
    put(key, head, { expiresAt }),
    put(ownerKey(slot, id), encodeOwnerRecord({ key: bytes(key), isDead: false, keepUntil })),
    ...Array.from({ length: pages }, (_, at) => put(pageKey(slot, id, at), 'twelve bytes')),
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
    await world.wait(world.native.set('new', 'x'.repeat(25_000)))
    await expectEntries(world, 2 * 602 + 1)
    expect(world.shard.evictions).toBe(1)
    expect(valueIn(await world.wait(world.native.get('new')))).toHaveLength(25_000)
  },
)
