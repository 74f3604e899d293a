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

describe('ended sessions', () => {
  const over = { cookie: cookieFor(-5), user: 'ada' }
  const ends: readonly [string, () => Promise<unknown>][] = [
    ['destroy', () => shop.destroy('id')],
    ['clear', () => shop.clear()],
    ['a save with an expired cookie', () => shop.set('id', over)],
    ['a touch with an expired cookie', () => shop.touch('id', over)],
  ]
  const slower: readonly [string, (request: Loaded, data: Data) => Promise<unknown>][] = [
    ['saves it', (request) => shop.answer(request, true)],
    ['touches it', (request) => shop.answer(request, false)],
    [
      'touches it with another maxAge',
      (request) => {
        request.cookie.maxAge = 30 * DAY
        return shop.answer(request, false)
      },
    ],
    ['sets a copy of the data that it had read', (_, data) => shop.set('id', { ...data, cart: ['tea'] })],
    ['touches it with a copy of the data that it had read', (_, data) => shop.touch('id', data)],
  ]
  test.each(ends.flatMap(([end, by]) => slower.map(([late, then]) => [end, late, by, then] as const)))(
    'a session that was ended by %s stays ended if a slower request %s',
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
    ['was destroyed hours ago', () => shop.destroy('id').then(() => virtual.sleep(5 * HOUR))],
    ['has expired', () => virtual.sleep(15 * MINUTE)],
    ['was deleted by an older version of the store', () => virtual.cache.del(`${shop.prefix}id`)],
  ]
  test.each(silently)(
    'a session that %s is not revived by requests that had already read it',
    async (_, end) => {
      await run(async () => {
        await begin()
        const [one, other, data] = [await load(), await load(), await read()]
        await end()
        await shop.answer(one, true)
        await shop.answer(other, false)
        await shop.set('id', data)
        expect(await shop.get('id')).toBeNull()
      })
    },
  )

  test('a destroyed session is not revived by the request that created it', async () => {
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

  test('a new session can reuse the id of a destroyed session', async () => {
    const own = new Shop(virtual, { prefix: 'own-ids:', genid: () => 'always this' })
    await run(async () => {
      const cookie = await own.visit('', ({ session: begun }) => void (begun.user = 'ada'))
      await own.visit(cookie, ({ session: ended }) => promisify(ended.destroy.bind(ended))())
      expect(await own.userOf(cookie)).toBeUndefined()
      const next = await own.visit('', ({ session: begun }) => void (begun.user = 'bob'))
      expect(await own.userOf(next)).toBe('bob')
    })
  })

  test('destroy leaves a hidden marker only for a session that existed', async () => {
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

  test('clear ends thousands of sessions concurrently', async () => {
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

describe('session lifetime', () => {
  const forms: readonly [string, () => Promise<Data>][] = [
    ['an object that the store returned', read],
    ['a copy with dates as text', async () => copyOf(await read())],
    ['an express session object', load],
  ]

  test.each(forms)('a session keeps its deadline if the application writes back %s', async (_, readIt) => {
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

  test.each(forms)('set and touch delete a session if the cookie has expired in %s', async (_, readIt) => {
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

  test('a session’s lifetime does not depend on the clocks of the web servers', async () => {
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

  test('a session lives for exactly its maxAge after each request', async () => {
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

  test('a session whose cookie has no expiry gets the ttl of the store', async () => {
    const brief = new Shop(virtual, { prefix: shop.prefix, ttl: '1m' })
    await run(async () => {
      await brief.set('id', { cookie: cookieFor(null) })
      await expectLeft(60_000)
      expect((await read()).cookie.expires).toBeNull()
    })
  })

  test('a session whose cookie expires in the far future lives for ten years', async () => {
    await run(async () => {
      const cookie = new session.Cookie()
      cookie.expires = new Date('9999-12-31')
      await shop.set('id', { cookie })
      await expectLeft(3_650 * DAY)
    })
  })
})

describe('touch', () => {
  test('touch keeps the maxAge that a request has given the cookie, also for later requests', async () => {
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

  test('touch keeps the data and the maxAge that other requests wrote meanwhile', async () => {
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

  test('concurrent touches of one session cost one write each', async () => {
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

test('a session that requests have extended can still be saved after its original maxAge has passed', async () => {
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

test('a session keeps a string that contains a lone surrogate', async () => {
  await run(async () => {
    await shop.set('id', { cookie: cookieFor(MINUTE), user: '\ud83d' })
    expect(await shop.get('id')).toMatchObject({ user: '\ud83d' })
  })
})

test('sessions that older versions stored are readable, and the stored format is unchanged', async () => {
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
