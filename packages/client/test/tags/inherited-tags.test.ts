// An entry depends on the tags of the entries that its loader read (docs/internals/tags.md, "Nested loads").
import { AsyncResource } from 'node:async_hooks'
import { isTagStateKey, tagStatePrefix } from '@quorate/protocol'
import { expect, test } from 'vitest'
import type { Cache, Client, LoadContext } from '../../src/index.ts'
import { type FakeCluster, must, type ReceivedRequest } from '../support/fake-cluster.ts'
import { inVirtualTime, sleep } from '../support/loaders.ts'
import { Shop } from '../support/pages.ts'
import { refused } from '../support/scripted.ts'

const STATE = tagStatePrefix('')
const tags = ['row:1']

function keysOf(request: ReceivedRequest): readonly Uint8Array[] {
  if (request.type === 'read') return request.keys
  const isCommands = request.type === 'write' && request.section.kind === 'commands'
  return isCommands ? request.section.commands.map(({ key }) => key) : []
}

interface World {
  readonly cluster: FakeCluster
  readonly cache: Client
  readonly other: Client
  readonly shop: Shop
  /** Runs work in an async context that belongs to no loader. */
  readonly outside: <T>(work: () => T) => T
}

const inShop = (body: (world: World) => Promise<void>): Promise<void> =>
  inVirtualTime((clients) => {
    const context = new AsyncResource('request')
    return body({ ...clients, shop: new Shop(), outside: (work) => context.runInAsyncScope(work) })
  })

const lateTagged = ({ cache, shop }: World, isStored = true): Promise<number> =>
  cache.getOrSet('row:1', ({ tag, setTtl }) => {
    tag(tags)
    if (!isStored) setTtl(0)
    return shop.price(1)
  })

/** Reads the row in this way, after it was loaded outside the page's loader. */
const cachedThen =
  (read: (cache: Cache) => Promise<unknown>) =>
  async ({ cache, other, shop, outside }: World): Promise<unknown> => {
    await outside(() => shop.row(other, 1))
    return read(cache)
  }

const reads: Record<string, (world: World) => Promise<unknown>> = {
  'a getOrSet that loads': ({ cache, shop }) => shop.row(cache, 1),
  'a getOrSet whose loader finds the tag': (world) => lateTagged(world),
  'a getOrSet that hits': cachedThen((cache) => cache.getOrSet('row:1', () => expect.unreachable())),
  get: cachedThen((cache) => cache.get('row:1')),
  getEntry: cachedThen(async (cache) => (await cache.getEntry('row:1'))?.value),
  getMany: cachedThen(async (cache) => (await cache.getMany(['row:1'])).get('row:1')),
  scan: cachedThen(async (cache) => (await cache.scan('row:').next()).value?.value),
  'a set that loses': cachedThen(async (cache) => (await cache.set('row:1', 0, { ifAbsent: true })).value),
  'a tagged set that loses': cachedThen(
    async (cache) => (await cache.set('row:1', 0, { ifAbsent: true, tags })).value,
  ),
  'a get that names the tag': async ({ cache, shop }) => {
    await cache.set('plain', shop.price(1), { tags: [] })
    return cache.get('plain', { tags })
  },
  'another client': ({ other, shop }) => shop.row(other, 1),
  'a keyspace with a scope of the same name': ({ cache, shop }) =>
    cache.keyspace('k:', { tagScope: '', tags }).getOrSet('a', () => shop.price(1)),
  'a load that is not stored': (world) => lateTagged(world, false),
  'a shared load that is not stored': async (world) => {
    const first = world.outside(() => lateTagged(world, false))
    return (await Promise.all([first, world.cache.getOrSet('row:1', () => expect.unreachable())]))[1]
  },
  'a load that finds nothing': async ({ cache, shop }) =>
    (await cache.getOrSet('row:1', () => (shop.price(1) > 1 ? shop.price(1) : undefined), { tags })) ?? 1,
  'a load that fails': ({ cache, shop }) =>
    cache
      .getOrSet('row:1', () => Promise.reject(new Error('no such row')), { tags })
      .catch(() => shop.price(1)),
  'a load that loses to a write': ({ cache, other, shop }) =>
    cache.getOrSet('row:1', () => other.set('row:1', shop.price(1), { tags }).then(() => 0)),
  'two more levels': ({ cache, shop }) => shop.page(cache, 'section', () => shop.total(cache, 'list', [1])),
}

test.each(Object.entries(reads))(
  'a page that read its row by %s is stored at once, and ends with the row',
  (_, read) =>
    inShop(async (world) => {
      const { cache, other, shop } = world
      const page = () => shop.page(cache, 'page', () => read(world))
      for (const price of [1, 2, 3]) {
        expect([await page(), await page()]).toEqual([price, price])
        expect(shop.renders.get('page')).toBe(price)
        await shop.raise(other, 1)
      }
    }),
)

test('a page is stored at its first load, although its rows are of different ages and other tags were invalidated meanwhile', () =>
  inShop(async ({ cache, other, shop }) => {
    await shop.row(cache, 1)
    await shop.page(cache, 'page', async () => {
      const old = await shop.row(cache, 1)
      await shop.raise(other, 2)
      return old + (await shop.row(cache, 2))
    })
    expect(await other.getEntry('page')).toMatchObject({ value: 3, tags: ['row:1', 'row:2'] })
  }))

test.each([{}, { tags: ['news'] }])(
  'with %j, a page is not stored if a row is invalidated after the loader has read it',
  (options) =>
    inShop(async ({ cache, other, shop }) => {
      const render = async () => {
        const old = await shop.row(cache, 1)
        await shop.raise(other, 1)
        return [old, await shop.row(cache, 1)]
      }
      expect(await shop.page(cache, 'page', render, options)).toEqual([1, 2])
      expect(await other.get('page')).toBeUndefined()
    }),
)

test('a page with tags of its own keeps the moment of its start, for the tags that a read names', () =>
  inShop(async ({ cache, other, shop }) => {
    await shop.row(cache, 1)
    const render = () => other.invalidate('path:/').then(() => shop.row(cache, 1))
    await shop.page(cache, 'page', render, { tags: ['news'] })
    expect(await other.getEntry('page')).toMatchObject({ tags: ['news', 'row:1'] })
    expect(await other.get('page', { tags: ['path:/'] })).toBeUndefined()
  }))

test('a page of untagged rows stays untagged, and uses no state of tags, while another loader reads tagged rows', () =>
  inShop(async ({ cluster, cache, shop }) => {
    const plain = (key: string) =>
      shop.page(cache, key, () => cache.getOrSet('plain', () => sleep(cluster, 50).then(() => 1)))
    await Promise.all([plain('a'), shop.total(cache, 'b', [1])])
    expect(await cache.getEntry('a')).not.toHaveProperty('tags')
    cluster.received.length = 0
    await plain('c')
    expect(cluster.received.flatMap(({ request }) => keysOf(request)).filter(isTagStateKey)).toEqual([])
  }))

test('a page is not stored if its row was loaded without a moment, unless the page has one', () =>
  inShop(async ({ cluster, cache, other, shop }) => {
    const row = async () => {
      cluster.script = (request) => (keysOf(request).some(isTagStateKey) ? 'silent' : 'serve')
      return shop.row(cache, 1, { timeout: 100 }).finally(() => (cluster.script = () => 'serve'))
    }
    await shop.page(cache, 'without', row)
    await shop.page(cache, 'with', row, { tags: [] })
    expect(await other.getMany(['without', 'with'])).toEqual(new Map([['with', 1]]))
    await shop.raise(other, 1)
    expect(await other.get('with')).toBeUndefined()
  }))

test.each([
  [
    'another tagScope',
    (cache: Cache) => cache.keyspace('k:', { tagScope: 'k:' }).getOrSet('a', () => 1, { tags }),
  ],
  ['a tag must have', (cache: Cache) => cache.getOrSet('a', ({ tag }: LoadContext) => (tag(''), 1))],
])('a page that cannot have the tags of its row is returned, not stored, and reported: %s', (reason, row) =>
  inShop(async ({ cache, shop }) => {
    const errors: string[] = []
    cache.on('error', ({ error }) => errors.push(String(error)))
    expect(await shop.page(cache, 'outer', () => shop.page(cache, 'inner', () => row(cache)))).toBe(1)
    expect(await cache.getMany(['outer', 'inner'])).toEqual(new Map())
    expect(errors.slice(-2)).toEqual([expect.stringContaining(reason), expect.stringContaining(reason)])
  }),
)

test.each([{ staleWhileRevalidate: 60_000 }, { staleIfError: 60_000 }])(
  'with %j, an expired row is a miss inside a loader, and is still served outside',
  (window) =>
    inShop(async ({ cluster, cache, shop }) => {
      cache.on('error', () => undefined)
      const row = (load: () => string) => cache.getOrSet('row', load, { ttl: 1_000, ...window })
      const fail = (): never => {
        throw new Error('the source is down')
      }
      await row(() => 'old')
      await sleep(cluster, 2_000)
      await expect(shop.page(cache, 'page', () => row(fail))).rejects.toThrow('the source is down')
      expect(await row(fail)).toBe('old')
      expect(await shop.page(cache, 'page', () => row(() => 'new'))).toBe('new')
    }),
)

test('a reload in the background that asks for its own key fails at once', () =>
  inShop(async ({ cluster, cache }) => {
    const errors: unknown[] = []
    cache.on('error', ({ error }) => errors.push(error))
    const get = (load: () => unknown) =>
      cache.getOrSet('a', load, { ttl: 1_000, staleWhileRevalidate: 60_000 })
    await get(() => 'old')
    await sleep(cluster, 2_000)
    await get(() => get(() => 'new'))
    await cache.settled()
    expect(errors).toMatchObject([{ code: 'ARGUMENT_INVALID' }])
  }))

test('after a soft invalidation of its row, a page is served stale, and its reload inherits the tags again', () =>
  inShop(async ({ cache, other, shop }) => {
    const page = () => shop.total(cache, 'page', [1], { staleWhileRevalidate: 60_000 })
    await page()
    await shop.raise(other, 1, { stale: true })
    expect(await page()).toBe(1)
    await cache.settled()
    expect(await other.get('page')).toBe(2)
    await shop.raise(other, 1)
    expect(await page()).toBe(3)
  }))

test('a failed invalidation of a row hides its pages from the client that repeats it', () =>
  inShop(async ({ cluster, cache, shop }) => {
    await shop.total(cache, 'page', [1])
    cluster.script = ({ type }) => (type === 'write' ? refused('DISK_FULL') : 'serve')
    const retrying = cache.keyspace('k:', { retryInvalidations: true })
    await expect(shop.raise(retrying, 1, { timeout: 50 })).rejects.toMatchObject({ outcome: 'unknown' })
    expect(await cache.get('page')).toBeUndefined()
  }))

/** Runs `invalidateAll`, and calls `meanwhile` after it has deleted the families, and before it lists the tags. */
async function duringInvalidateAll(
  { cluster, other }: World,
  meanwhile: () => Promise<unknown>,
): Promise<void> {
  const reached = new Promise<void>((resolve) => {
    cluster.script = (request) => {
      if (request.type !== 'scan' || Buffer.from(request.section.prefix).toString() !== `${STATE}tag`)
        return 'serve'
      resolve()
      return refused('OVERLOADED')
    }
  })
  const invalidating = other.invalidateAll()
  await reached
  await meanwhile()
  cluster.script = () => 'serve'
  await invalidating
}

test('invalidateAll ends an entry that is set during the call, from an entry that the call has not reached', () =>
  inShop(async (world) => {
    const { cache, shop } = world
    await shop.row(cache, 1)
    await duringInvalidateAll(world, async () => {
      const since = await cache.moment()
      await cache.set('page', must(await cache.get('row:1')), { tags, since })
      await cache.set('sibling', 1, { tags: ['row:2'] })
    })
    expect(await cache.get('page')).toBeUndefined()
  }))

/** The key of this tag is hashed, so `invalidateAll` cannot tell its family. */
const LONG_TAG = `row:${'long'.repeat(100)}`

const refillFamily = (cache: Cache): Promise<unknown> => cache.set('sibling', 1, { tags: [`${LONG_TAG}er`] })

test.each([
  { tag: 'row:1', lost: [] },
  { tag: LONG_TAG, lost: [] },
  { tag: 'row:1', lost: ['tag/row:1'] },
])('invalidateAll ends a page that is loaded during the call, case %#', ({ tag, lost }) =>
  inShop(async (world) => {
    const { cache, shop } = world
    await cache.set('row', 1, { tags: [tag] })
    await duringInvalidateAll(world, async () => {
      expect(await shop.page(cache, 'page', () => cache.get('row'))).toBe(1)
      await refillFamily(cache)
      for (const key of lost) await cache.del(STATE + key)
    })
    expect(await cache.get('page')).toBeUndefined()
  }),
)

test('invalidateAll begins again if the key that marks its start is lost', () =>
  inShop(async (world) => {
    const { cache, shop } = world
    await cache.set('row', 1, { tags: [LONG_TAG] })
    await duringInvalidateAll(world, async () => {
      await cache.del(`${STATE}all`)
      expect(await shop.page(cache, 'page', () => cache.get('row'))).toBe(1)
      await refillFamily(cache)
    })
    expect(await cache.get('page')).toBeUndefined()
  }))
