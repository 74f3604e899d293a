// Tests the driver through a storage of unstorage, over a fake cluster in virtual time.
import { createStorage, prefixStorage, type Storage, type StorageValue } from 'unstorage'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { quorateDriver } from '../src/index.ts'
import { mostAtOnce } from '../../keyv/test/support/max-concurrency.ts'
import { type VirtualCache, openVirtualCache } from '../../keyv/test/support/virtual-cache.ts'

let virtual: VirtualCache
let storage: Storage
beforeAll(async () => {
  virtual = await openVirtualCache()
})
afterAll(async () => {
  await virtual.close()
})
beforeEach(async () => {
  storage = createStorage({ driver: quorateDriver(virtual.cache) })
  await virtual.run(storage.clear())
  virtual.ahead = 0
})

/** Lets time pass while a test waits. */
const inTime =
  <Given extends unknown[]>(work: (...given: Given) => Promise<void>) =>
  (...given: Given): Promise<void> =>
    virtual.run(work(...given))

test(
  'an empty storage has no items and no keys, and can be cleared',
  inTime(async () => {
    expect(await storage.hasItem('a:b')).toBe(false)
    expect(await storage.getItem('a:b')).toBeNull()
    expect(await storage.getItemRaw('a:b')).toBeNull()
    expect(await storage.getKeys()).toEqual([])
    await storage.clear()
    await storage.removeItem('a:b')
  }),
)

test.each([
  ['text', 'hello'],
  ['text that looks like a number', '007'],
  ['zero', 0],
  ['false', false],
  ['an object', { name: 'Ada', tags: ['x', null] }],
])(
  'getItem returns %s as it was set',
  inTime(async (_: string, value: StorageValue) => {
    await storage.setItem('folder/item.json', value)
    expect(await storage.getItem('folder:item.json')).toEqual(value)
    expect(await storage.hasItem('folder:item.json')).toBe(true)
    await storage.removeItem('folder:item.json')
    expect(await storage.hasItem('folder:item.json')).toBe(false)
  }),
)

test(
  'setItemRaw stores a Uint8Array, a Buffer or an ArrayBuffer as bytes',
  inTime(async () => {
    const bytes = Uint8Array.of(0, 255, 128)
    for (const given of [bytes, Buffer.from(bytes), bytes.buffer]) {
      await storage.setItemRaw('raw.bin', given)
      expect(await storage.getItemRaw('raw.bin')).toEqual(Buffer.from(bytes))
    }
    expect(await virtual.cache.get('unstorage:raw.bin')).toEqual(bytes)
  }),
)

test(
  'getKeys filters keys by base and by depth',
  inTime(async () => {
    for (const key of ['top', 'a:one', 'a:two', 'a:b:three', 'ab:four']) await storage.setItem(key, 1)
    const sorted = async (...args: Parameters<Storage['getKeys']>): Promise<string[]> =>
      (await storage.getKeys(...args)).toSorted()
    expect(await sorted()).toEqual(['a:b:three', 'a:one', 'a:two', 'ab:four', 'top'])
    expect(await sorted('a')).toEqual(['a:b:three', 'a:one', 'a:two'])
    expect(await sorted(undefined, { maxDepth: 0 })).toEqual(['top'])
    expect(await sorted('a', { maxDepth: 1 })).toEqual(['a:one', 'a:two'])
  }),
)

test(
  'clear removes all items below a base, however many there are, and nothing else',
  inTime(async () => {
    const many = Array.from({ length: 2_300 }, (_, at) => ({ key: `many:${at}`, value: at }))
    await storage.setItems(many)
    await storage.setItem('many-others', 1)
    await virtual.cache.set('not of unstorage', 1)
    expect(await storage.getKeys('many')).toHaveLength(2_300)
    // A storage only clears whole mounts. Direct callers of the driver can clear less.
    await quorateDriver(virtual.cache).clear?.('many:', {})
    expect(await storage.getKeys()).toEqual(['many-others'])
    await storage.clear()
    expect(await storage.getKeys()).toEqual([])
    expect(await virtual.cache.get('not of unstorage')).toBe(1)
  }),
)

test(
  'a held lock below the base is not listed as an item, and survives clear',
  inTime(async () => {
    const lock = { quorateLock: 'ab'.repeat(16), ttl: 10_000, holder: 'worker' }
    await virtual.cache.set('unstorage:jobs:lock', lock)
    await storage.setItem('jobs:last', 1)
    const keys = await storage.getKeys()
    await storage.clear()
    const left = await virtual.cache.getMany(['unstorage:jobs:lock', 'unstorage:jobs:last'])
    await virtual.cache.del('unstorage:jobs:lock')
    expect([keys, [...left.values()]]).toEqual([['jobs:last'], [lock]])
  }),
)

test(
  'setItems and getItems handle several items, in order and with null for a miss',
  inTime(async () => {
    await storage.setItems<StorageValue>([
      { key: 'b', value: 'two' },
      { key: 'a', value: { one: 1 } },
    ])
    expect(await storage.getItems(['a', 'none', { key: 'b' }])).toEqual([
      { key: 'a', value: { one: 1 } },
      { key: 'none', value: null },
      { key: 'b', value: 'two' },
    ])
  }),
)

test(
  'a ttl is seconds or a duration, the item’s ttl overrides the driver’s, and getMeta reports it',
  inTime(async () => {
    const brief = createStorage({ driver: quorateDriver(virtual.cache, { base: 'brief', ttl: '1h' }) })
    await brief.setItem('long', 1)
    await brief.setItem('short', 1, { ttl: 0.2 })
    await brief.setItem('stays', 1, { ttl: 0 })
    // The clock of this machine must not matter.
    virtual.ahead = 7_200_000
    const { expires, version, ttl } = await brief.getMeta('long')
    expect(ttl).toBe(3_600)
    expect(Number(expires) - virtual.cluster.logTime()).toBeGreaterThan(3_599_000)
    expect(version).toBeGreaterThan(0)
    await virtual.sleep(1_800_000)
    expect(await brief.getMeta('long')).toMatchObject({ ttl: 1_800 })
    expect(await brief.getMeta('stays')).toEqual({ version: expect.any(Number) })
    expect(await brief.getMeta('none')).toEqual({})
    expect((await brief.getKeys()).toSorted()).toEqual(['long', 'stays'])
  }),
)

test.each([
  [-1, null, undefined],
  [-0.0001, null, undefined],
  [Infinity, 'new', undefined],
  [1e12, 'new', undefined],
  [Number.NaN, 'new', undefined],
  ['60', 'new', 60],
])(
  'after a set with a ttl of %s, getItem returns %s, and never the old value',
  inTime(async (ttl: unknown, value: unknown, left: number | undefined) => {
    const sets = [
      () => storage.setItem('item', 'new', { ttl }),
      () => storage.setItemRaw('item', 'new', { ttl }),
    ]
    for (const set of sets) {
      await storage.setItem('item', 'old')
      await set()
      expect([await storage.getItem('item'), (await storage.getMeta('item')).ttl]).toEqual([value, left])
    }
    await storage.setItem('item', 'old')
    await storage.setItems([{ key: 'item', value: 'new', options: { ttl } }])
    expect(await storage.getItem('item')).toBe(value)
  }),
)

test(
  'a base that is passed to the driver matches only the keys below it, with or without a trailing colon',
  inTime(async () => {
    const driver = quorateDriver(virtual.cache)
    for (const key of ['a:1', 'a:2', 'ab', 'a']) await storage.setItem(key, 1)
    for (const base of ['a', 'a:'])
      expect((await driver.getKeys(base, {})).toSorted()).toEqual(['a:1', 'a:2'])
    await driver.clear?.('a', {})
    expect((await storage.getKeys()).toSorted()).toEqual(['a', 'ab'])
    expect(driver.flags).toEqual({ ttl: true })
  }),
)

test(
  'storages share items only if they have the same base, and disposing one storage leaves the others working',
  inTime(async () => {
    const other = createStorage({ driver: quorateDriver(virtual.cache, { base: 'other' }) })
    const same = createStorage({ driver: quorateDriver(virtual.cache) })
    await storage.setItem('k', 'v')
    expect(await other.getKeys()).toEqual([])
    expect(await prefixStorage(same, '').getItem('k')).toBe('v')
    await same.dispose()
    expect(await storage.getItem('k')).toBe('v')
  }),
)

test(
  'getItemRaw returns a Buffer, so String() decodes it as text',
  inTime(async () => {
    await storage.setItemRaw('picture', Buffer.from('PNG'))
    expect(String(await storage.getItemRaw('picture'))).toBe('PNG')
  }),
)

test(
  'a refused value removes the old value of its key',
  inTime(async () => {
    await storage.setItem('page', 'price: 10')
    const grown = 'price: 20'.padEnd(17_000_000)
    await expect(storage.setItem('page', grown)).rejects.toMatchObject({ code: 'VALUE_TOO_LARGE' })
    expect(await storage.getItem('page')).toBeNull()
  }),
)

test(
  'a refused value does not remove the value of a later call',
  inTime(async () => {
    const calls = ['price: 20'.padEnd(17_000_000), 'price: 30'].map((value) => storage.setItem('page', value))
    expect(await Promise.allSettled(calls)).toMatchObject([{ status: 'rejected' }, { status: 'fulfilled' }])
    expect(await storage.getItem('page')).toBe('price: 30')
  }),
)

test(
  'an operation that the client refuses rejects with a typed error',
  inTime(async () => {
    await expect(storage.setItem('k'.repeat(16_400), 1)).rejects.toMatchObject({ code: 'KEY_INVALID' })
    await expect(storage.setItem('k', 1, { ttl: 'soon' })).rejects.toMatchObject({ code: 'ARGUMENT_INVALID' })
    const items = [
      { key: 'good', value: 1 },
      { key: 'k'.repeat(16_400), value: 1 },
    ]
    await expect(storage.setItems(items)).rejects.toMatchObject({ code: 'KEY_INVALID' })
    expect(await storage.getItem('good')).toBe(1)
  }),
)

test(
  'later calls do not pass the items of setItems that wait for their batch',
  inTime(async () => {
    const driver = quorateDriver(virtual.cache)
    const many = Array.from({ length: 2_002 }, (_, at) => ({ key: `k${at}`, value: 'old' }))
    const [, read] = await Promise.all([
      driver.setItems?.(many, {}),
      driver.getItem('k2000'),
      driver.removeItem?.('k2001', {}),
    ])
    expect([read, await driver.getItem('k2001')]).toEqual(['old', null])
  }),
)

test(
  'setItems limits its concurrent writes, which leaves room for the client’s other operations',
  inTime(async () => {
    const items = Array.from({ length: 2_100 }, (_, at) => ({ key: `item${at}`, value: at }))
    const [, most] = await mostAtOnce(() => storage.setItems(items))
    expect(most).toBe(2_000)
    expect(await storage.getItem('item2099')).toBe(2_099)
  }),
)
