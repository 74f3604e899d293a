// Requests that overlap save only what they have changed, in express-session and in the way of `@fastify/session`.
import { promisify } from 'node:util'
import * as fc from 'fast-check'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { type VirtualCache, openVirtualCache } from '../../keyv/test/support/virtual-cache.ts'
import { DAY, type Data, type Loaded, MINUTE, Shop, cookieFor } from './support/shop.ts'

let virtual: VirtualCache
let shop: Shop
let shops = 0
beforeAll(async () => {
  virtual = await openVirtualCache()
})
afterAll(() => virtual.close())
beforeEach(openShop)

function openShop(): void {
  shops += 1
  shop = new Shop(virtual, { prefix: `shop${shops}:` })
}

type Fields = Record<string, unknown>

interface Framework {
  /** The fields that the framework adds to each session. */
  readonly own: Fields
  readonly load: () => Promise<Fields>
  readonly save: (session: Fields) => Promise<void>
}

const frameworks = {
  'express-session, with a save before the answer': {
    own: {},
    load: async () => (await shop.load('id')) as unknown as Fields,
    save: (session) => shop.set('id', session as unknown as Data),
  },
  'express-session, with the save that extends the cookie': {
    own: {},
    load: async () => (await shop.load('id')) as unknown as Fields,
    save: (session) => virtual.sleep(5).then(() => shop.answer(session as unknown as Loaded, true)),
  },
  '@fastify/session': {
    own: { __fastifySessionMetadata: { generation: 'id' } },
    load: async () => ({ ...(await shop.get('id')), cookie: cookieFor(MINUTE) }),
    save: async (session) =>
      void (await promisify(shop.store.compareAndSet.bind(shop.store))(
        'id',
        'id',
        session as unknown as Data,
      )),
  },
} satisfies Record<string, Framework>

async function storedFields(): Promise<Fields> {
  const stored = await virtual.cache.keyspace<Fields>(shop.prefix, { codec: 'json' }).get('id')
  const { cookie: _, __fastifySessionMetadata: __, ...fields } = stored ?? {}
  return fields
}

describe.each<[string, Framework]>(Object.entries(frameworks))('%s', (_, { own, load, save }) => {
  const begin = (fields: Fields): Promise<void> =>
    shop.set('id', { cookie: cookieFor(MINUTE), ...own, ...fields })

  test('no slow request undoes a sign-out, however often it saves', async () => {
    const uses: Record<string, (session: Fields, request: number) => unknown> = {
      read: () => undefined,
      'set a field': (session, request) => (session[`field${request}`] = request),
      'change the user': (session, request) => Object.assign(session['user'] as object, { request }),
    }
    const request = fc.record({
      use: fc.constantFrom(...Object.keys(uses)),
      pauses: fc.array(fc.nat(12), { minLength: 1, maxLength: 3 }),
    })
    const requests = fc.array(request, { minLength: 1, maxLength: 4 })
    const check = fc.property(requests, fc.nat(20), fc.boolean(), (slow, signOutAt, isNull) => {
      const run = async (): Promise<void> => {
        openShop()
        await begin({ user: { name: 'ada' }, cart: ['tea'] })
        const [leaving, sessions] = [await load(), await Promise.all(slow.map(load))]
        if (isNull) leaving['user'] = null
        else delete leaving['user']
        await Promise.all([
          virtual.sleep(signOutAt).then(() => save(leaving)),
          ...slow.map(async ({ use, pauses }, at) => {
            const session = sessions[at] ?? {}
            uses[use]?.(session, at)
            for (const pause of pauses) await virtual.sleep(pause).then(() => save(session))
          }),
        ])
        // A field stays only if it was saved before the sign-out.
        const others = Object.entries(await storedFields()).filter(([name]) => !name.startsWith('field'))
        expect(Object.fromEntries(others)).toStrictEqual({ cart: ['tea'], ...(isNull && { user: null }) })
      }
      return virtual.run(run())
    })
    await fc.assert(check, { numRuns: runsOf(40) })
  })

  test('a slow request keeps a sign-in and a newer field, and the later change of one field wins', () =>
    virtual.run(
      (async () => {
        await begin({ theme: 'light', visits: 0 })
        const [slow, quick] = [await load(), await load()]
        await save(Object.assign(quick, { user: 'ada', theme: 'dark', visits: 1 }))
        await save(Object.assign(slow, { visits: 2 }))
        expect(await storedFields()).toStrictEqual({ user: 'ada', theme: 'dark', visits: 2 })
      })(),
    ))

  /** Lets `quick` be saved during a request that then saves `slow`, and resolves with the stored fields. */
  async function overlap(first: Fields, quick: Fields, slow: Fields): Promise<Fields> {
    await begin(first)
    const [one, other] = [await load(), await load()]
    await save(Object.assign(one, quick))
    await save(Object.assign(other, slow))
    await save(other)
    return storedFields()
  }

  test.each<[Fields, Fields]>([
    [{ user: 'ada' }, { user: 'bob' }],
    [{ user: 'ada' }, { user: null }],
    [{ userId: 1 }, { userId: 2 }],
    [{ user: { id: 1, name: 'Ada' } }, { user: { id: 2, name: 'Ada' } }],
    [{ user: { number: 1, role: 'guest' } }, { user: { number: 2, role: 'guest' } }],
    [{ passport: { user: { _id: 'a' } } }, { passport: { user: { _id: 'b' } } }],
    [{ user: 'ada' }, { user: null, passport: { user: 'bob' } }],
  ])('the changes of a request for %j are dropped once %j has signed in', async (first, quick) => {
    expect(await virtual.run(overlap(first, quick, { verified: true }))).toStrictEqual(quick)
  })

  test.each<[Fields, Fields]>([
    [{ user: { id: 1, email: 'a@example.com' } }, { user: { id: '1', email: 'b@example.com' } }],
    [{ passport: { user: { name: 'ada', theme: 1 } } }, { passport: { user: { name: 'ada', theme: 2 } } }],
    [{ user: { number: 1 } }, { user: { number: 1, theme: 'dark' } }],
    [{ passport: {} }, { passport: { user: 'ada' } }],
    [
      { user: 'ada', visits: 1 },
      { user: 'ada', visits: 2, flash: ['saved'] },
    ],
  ])('a request for %j keeps its changes beside %j', async (first, quick) => {
    expect(await virtual.run(overlap(first, quick, { cart: 1 }))).toStrictEqual({ ...quick, cart: 1 })
  })

  test.each<[Fields, Fields]>([
    [
      { user: { id: 3 }, role: 'guest' },
      { user: { id: 3 }, role: 'guest' },
    ],
    [{ user: null }, { user: null, role: 'admin' }],
    [{ user: { id: 1, lastSeen: 9 } }, { user: { id: 2 }, role: 'admin' }],
  ])('after another sign-in, only a sign-in or sign-out is saved: %j', async (slow, expected) => {
    const stored = overlap({ user: { id: 1 } }, { user: { id: 2 }, role: 'admin' }, slow)
    expect(await virtual.run(stored)).toStrictEqual(expected)
  })

  test('the option identity names the fields that count', async () => {
    const [first, quick] = [{ account: { number: 1, plan: 1 } }, { account: { number: 1, plan: 2 } }]
    shop = new Shop(virtual, { prefix: shop.prefix, identity: ['account.number'] })
    expect(await virtual.run(overlap(first, quick, { cart: 1 }))).toStrictEqual({ ...quick, cart: 1 })
    const other = { account: { number: 2, plan: 1 } }
    expect(await virtual.run(overlap(first, other, { cart: 1 }))).toStrictEqual(other)
    expect(() => new Shop(virtual, { prefix: 'p', identity: 'user' as never })).toThrow(
      'identity must be a list',
    )
  })

  test('a request that deletes a field, saves, and sets the field again keeps it', () =>
    virtual.run(
      (async () => {
        await begin({ user: 'ada' })
        const [session, other] = [await load(), await load()]
        await save(other)
        delete session['user']
        await save(session)
        await save(Object.assign(session, { user: 'bob' }))
        expect(await storedFields()).toStrictEqual({ user: 'bob' })
      })(),
    ))

  test('300 concurrent saves of one session keep 300 fields', () =>
    virtual.run(
      (async () => {
        await begin({})
        const sessions = await Promise.all(Array.from({ length: 300 }, load))
        await Promise.all(sessions.map((session, at) => save(Object.assign(session, { [`field${at}`]: at }))))
        expect(Object.keys(await storedFields())).toHaveLength(300)
      })(),
    ))
})

test.each([true, false])(
  'a slow save keeps the maxAge that another request has given the cookie (it extends the session: %s)',
  (isExtending) =>
    virtual.run(
      (async () => {
        await shop.set('id', { cookie: cookieFor(MINUTE) })
        const [slow, quick] = (await Promise.all([shop.load('id'), shop.load('id')])) as [Loaded, Loaded]
        quick.cookie.maxAge = 30 * DAY
        await shop.answer(quick, true)
        slow.cart = ['tea']
        await (isExtending ? shop.answer(slow, true) : shop.set('id', slow))
        await virtual.sleep(29 * DAY)
        expect(await shop.get('id')).toMatchObject({ cart: ['tea'], cookie: { originalMaxAge: 30 * DAY } })
      })(),
    ),
)

test('a call comes after an un-awaited set or destroy of its session', () =>
  virtual.run(
    (async () => {
      const data = { cookie: cookieFor(MINUTE), user: 'ada' }
      expect((await Promise.all([shop.set('a', data), shop.get('a')]))[1]).toMatchObject({ user: 'ada' })
      expect((await Promise.all([shop.destroy('a'), shop.get('a')]))[1]).toBeNull()
      await Promise.all([shop.set('b', data), shop.destroy('b')])
      expect(await shop.get('b')).toBeNull()
    })(),
  ))
