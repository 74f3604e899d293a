// The duties of a session store, tested with the real middleware over a fake cluster in virtual time.
import { promisify } from 'node:util'
import session from 'express-session'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { type VirtualCache, openVirtualCache } from '../../keyv/test/support/virtual-cache.ts'
import { DAY, type Data, HOUR, type Loaded, MINUTE, Shop, cookieFor, copyOf } from './support/shop.ts'

let virtual: VirtualCache
let shop: Shop
let shops = 0
beforeAll(async () => {
  virtual = await openVirtualCache()
})
afterAll(async () => {
  await virtual.close()
})
beforeEach(() => {
  openShop()
  virtual.ahead = 0
})

function openShop(): void {
  shops += 1
  shop = new Shop(virtual, { prefix: `shop${shops}:` })
}

const run = <T>(work: () => Promise<T>): Promise<T> => virtual.run(work())
const begin = (maxAge: number | null = 15 * MINUTE, id = 'id'): Promise<void> =>
  shop.set(id, { cookie: cookieFor(maxAge), user: 'ada' })

/** Returns the session as a request gets it. */
async function load(): Promise<Loaded> {
  const request = await shop.load('id')
  if (request === undefined) throw new Error('there is no session')
  return request
}

/** Returns the session as a program gets it from the store. */
async function read(): Promise<Data> {
  const data = await shop.get('id')
  if (data === null) throw new Error('there is no session')
  return data
}

/** Expects that the cluster keeps the session for `ms`, less the time that the test itself took. */
async function expectLeft(ms: number): Promise<void> {
  const entry = await virtual.cache.keyspace(shop.prefix, { codec: 'raw' }).getEntry('id')
  expect(entry?.ttl).toBeLessThanOrEqual(ms)
  expect(entry?.ttl).toBeGreaterThan(ms - 1_000)
}

describe('a session that has ended', () => {
  const over = { cookie: cookieFor(-5), user: 'ada' }
  const ends: readonly [string, () => Promise<unknown>][] = [
    ['destroy', () => shop.destroy('id')],
    ['clear', () => shop.clear()],
    ['a save with a cookie that is over', () => shop.set('id', over)],
    ['a touch with such a cookie', () => shop.touch('id', over)],
  ]
  const slower: readonly [string, (request: Loaded, data: Data) => Promise<unknown>][] = [
    ['saves it', (request) => shop.answer(request, true)],
    ['touches it', (request) => shop.answer(request, false)],
    [
      'touches it with another age',
      (request) => {
        request.cookie.maxAge = 30 * DAY
        return shop.answer(request, false)
      },
    ],
    ['sets a copy of what it had read', (_, data) => shop.set('id', { ...data, cart: ['tea'] })],
    ['touches with such a copy', (_, data) => shop.touch('id', data)],
  ]
  test.each(ends.flatMap(([end, by]) => slower.map(([late, then]) => [end, late, by, then] as const)))(
    'by %s stays ended where a slower request %s',
    async (_, __, by, then) => {
      await run(async () => {
        await begin()
        const [request, data] = [await load(), copyOf(await read())]
        await by()
        await then(request, data)
        expect(await shop.get('id')).toBeNull()
      })
    },
  )

  const silently: readonly [string, () => Promise<unknown>][] = [
    ['for hours', () => shop.destroy('id').then(() => virtual.sleep(5 * HOUR))],
    ['because its time was up', () => virtual.sleep(15 * MINUTE)],
    ['by a store of an older version', () => virtual.cache.del(`${shop.prefix}id`)],
  ]
  test.each(silently)('%s stays ended for who had read it here', async (_, end) => {
    await run(async () => {
      await begin()
      const [one, other, data] = [await load(), await load(), await read()]
      await end()
      await shop.answer(one, true)
      await shop.answer(other, false)
      await shop.set('id', data)
      expect(await shop.get('id')).toBeNull()
    })
  })

  test('stays ended for the request that had begun it', async () => {
    await run(async () => {
      let id = ''
      const cookie = await shop.visit('', async ({ session: begun }) => {
        begun.user = 'ada'
        await promisify(begun.save.bind(begun))()
        ;({ id } = begun)
        await shop.destroy(id)
        begun.cart = ['tea']
      })
      expect(await shop.userOf(cookie)).toBeUndefined()
      expect(await shop.get(id)).toBeNull()
    })
  })

  test('leaves its place to the next one where a shop makes ids that return', async () => {
    const own = new Shop(virtual, { prefix: 'own-ids:', genid: () => 'always this' })
    await run(async () => {
      const cookie = await own.visit('', ({ session: begun }) => void (begun.user = 'ada'))
      await own.visit(cookie, ({ session: ended }) => promisify(ended.destroy.bind(ended))())
      expect(await own.userOf(cookie)).toBeUndefined()
      const next = await own.visit('', ({ session: begun }) => void (begun.user = 'bob'))
      expect(await own.userOf(next)).toBe('bob')
    })
  })

  test('leaves no mark where there was none, and none that is seen', async () => {
    await run(async () => {
      for (const id of ['a', 'b', 'c']) await begin(MINUTE, id)
      await shop.destroy('a')
      await shop.destroy('never was')
      const { cache } = virtual
      const marks = []
      for await (const { key } of cache.scan(`ended/${shop.prefix}`)) marks.push(key)
      expect(marks).toEqual([`ended/${shop.prefix}a`])
      expect([Object.keys(await shop.all()).toSorted(), await shop.length()]).toEqual([['b', 'c'], 2])
      await shop.clear()
      expect([await shop.all(), await shop.length()]).toEqual([{}, 0])
    })
  })

  test('is one of thousands that end together', async () => {
    const ids = Array.from({ length: 2_500 }, (_, at) => `${at}`)
    await run(async () => {
      await Promise.all(ids.map((id) => begin(MINUTE, id)))
      const before = Date.now()
      await shop.clear()
      // Ended one after the other, the sessions would take 2 ms each.
      expect(Date.now() - before).toBeLessThan(100)
      expect(await shop.length()).toBe(0)
    })
  })
})

describe('a session lives as its cookie says', () => {
  const forms: readonly [string, () => Promise<Data>][] = [
    ['an object that the store gave', read],
    ['a copy with dates as text', async () => copyOf(await read())],
    ['an object of express', load],
  ]

  test.each(forms)('where a program writes back %s', async (_, readIt) => {
    await run(async () => {
      await begin()
      await virtual.sleep(5 * MINUTE)
      await shop.touch('id', await readIt())
      await expectLeft(10 * MINUTE)
      await shop.set('id', await readIt())
      await expectLeft(10 * MINUTE)
      const { id } = await shop.all()
      if (id !== undefined) await shop.set('id', id)
      await expectLeft(10 * MINUTE)
    })
  })

  test.each(forms)('and is deleted where its time is up in %s', async (_, readIt) => {
    for (const write of ['set', 'touch'] as const)
      await run(async () => {
        openShop()
        await begin()
        const data = await readIt()
        // The clock of this machine is set forward. The cluster by itself would keep the session.
        virtual.ahead += 16 * MINUTE
        await shop[write]('id', data)
        expect(await shop.get('id')).toBeNull()
      })
  })

  test('whatever the clocks of web servers say', async () => {
    await run(async () => {
      for (const ahead of [10 * MINUTE, -10 * MINUTE]) {
        virtual.ahead = ahead
        await begin()
        virtual.ahead = 0
        const { cookie } = await load()
        expect(cookie.maxAge).toBeGreaterThan(14 * MINUTE)
        expect(cookie.maxAge).toBeLessThanOrEqual(15 * MINUTE)
        virtual.ahead = -ahead
        await shop.answer(await load(), false)
        await expectLeft(15 * MINUTE)
      }
    })
  })

  test('from each request on, and not a moment longer', async () => {
    await run(async () => {
      const cookie = await shop.visit('', ({ session: begun }) => void (begun.user = 'ada'))
      for (let visits = 0; visits < 5; visits += 1) {
        await virtual.sleep(14 * MINUTE)
        expect(await shop.userOf(cookie)).toBe('ada')
      }
      await virtual.sleep(15 * MINUTE)
      expect(await shop.userOf(cookie)).toBeUndefined()
    })
  })

  test('for the time of the store where it does not say', async () => {
    const brief = new Shop(virtual, { prefix: shop.prefix, ttl: '1m' })
    await run(async () => {
      await brief.set('id', { cookie: cookieFor(null) })
      await expectLeft(60_000)
      expect((await read()).cookie.expires).toBeNull()
    })
  })

  test('for ten years where it is for ever', async () => {
    await run(async () => {
      const cookie = new session.Cookie()
      cookie.expires = new Date('9999-12-31')
      await shop.set('id', { cookie })
      await expectLeft(3_650 * DAY)
    })
  })
})

describe('a touch', () => {
  test('keeps the age that a request has given the cookie, also in requests after it', async () => {
    const rolling = new Shop(virtual, { prefix: shop.prefix, maxAge: MINUTE, rolling: true })
    await run(async () => {
      const cookie = await rolling.visit('', ({ session: begun }) => void (begun.user = 'ada'))
      await rolling.visit(cookie, (request) => void (request.session.cookie.maxAge = 30 * DAY))
      await virtual.sleep(DAY)
      let maxAge: number | null = 0
      await rolling.visit(cookie, (request) => void (maxAge = request.session.cookie.originalMaxAge))
      expect(maxAge).toBeGreaterThan(30 * DAY - 1_000)
      await virtual.sleep(29 * DAY)
      expect(await rolling.userOf(cookie)).toBe('ada')
    })
  })

  test('leaves what others wrote meanwhile, the age of the cookie, too', async () => {
    await run(async () => {
      await begin(MINUTE)
      const [slow, quick] = [await load(), await load()]
      quick.cookie.maxAge = 30 * DAY
      quick.cart = ['tea']
      await shop.answer(quick, true)
      await shop.answer(slow, false)
      await expectLeft(30 * DAY)
      const longer = await load()
      longer.cookie.maxAge = 60 * DAY
      const other = await load()
      other.cart = ['milk']
      await shop.answer(other, true)
      await shop.answer(longer, false)
      expect(await read()).toMatchObject({ cart: ['milk'], cookie: { originalMaxAge: 60 * DAY } })
      await expectLeft(60 * DAY)
    })
  })

  test('of many requests at once is one write for each', async () => {
    const { groups } = virtual.cluster
    const writes = (): number => [...groups.values()].reduce((sum, { executed }) => sum + executed.length, 0)
    await run(async () => {
      await begin()
      const requests = await Promise.all(Array.from({ length: 20 }, load))
      await virtual.sleep(MINUTE)
      const before = writes()
      await Promise.all(requests.map((request) => shop.answer(request, false)))
      expect(writes() - before).toBe(20)
      await expectLeft(15 * MINUTE)
    })
  })
})

test('a session that requests have prolonged can be saved once the age that it began with is over', async () => {
  await run(async () => {
    await begin()
    await virtual.sleep(10 * MINUTE)
    await shop.answer(await load(), false)
    await virtual.sleep(10 * MINUTE)
    const request = await load()
    request.cart = ['tea']
    await promisify(request.save.bind(request))()
    expect(await read()).toMatchObject({ cart: ['tea'] })
  })
})

test('text that was cut in the middle of a character is kept', async () => {
  await run(async () => {
    await shop.set('id', { cookie: cookieFor(MINUTE), user: '\ud83d' })
    expect(await shop.get('id')).toMatchObject({ user: '\ud83d' })
  })
})

test('what older versions have stored is read, and they read what is stored now', async () => {
  const json = virtual.cache.keyspace(shop.prefix, { codec: 'json' })
  await run(async () => {
    const old = {
      cookie: { originalMaxAge: 60_000, expires: '2027-01-01T00:00:00.000Z', httpOnly: true, path: '/' },
      user: 'ada',
    }
    await json.set('id', old, { ttl: 30_000 })
    const request = await load()
    expect(request.user).toBe('ada')
    expect(request.cookie.maxAge).toBeGreaterThan(29_000)
    expect(request.cookie.maxAge).toBeLessThanOrEqual(30_000)
    await shop.answer(request, true)
    expect(await json.get('id')).toEqual({ ...old, cookie: { ...old.cookie, expires: expect.any(String) } })
  })
})
