// The contract of `compareAndSet` in the README of @fastify/session. The long tier also runs the real plugin.
import { promisify } from 'node:util'
import * as fc from 'fast-check'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { type VirtualCache, openVirtualCache } from '../../keyv/test/support/virtual-cache.ts'
import { type Data, HOUR, MINUTE, Shop, cookieFor } from './support/shop.ts'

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

const sessionOf = (generation: string, user: string, maxAge = MINUTE): Data =>
  Object.assign({ cookie: cookieFor(maxAge), user }, { __fastifySessionMetadata: { generation } })

/** Resolves with `saved`, or with the code of the error. */
const save = (expected: string, data: Data): Promise<unknown> =>
  promisify(shop.store.compareAndSet.bind(shop.store))('id', expected, data).then(
    () => 'saved',
    (error: NodeJS.ErrnoException) => error.code,
  )
const storedUser = async (): Promise<string | undefined> => (await shop.get('id'))?.user

test('compareAndSet replaces only a session that has the expected generation', () =>
  virtual.run(
    (async () => {
      expect([await save('id', sessionOf('id', 'eve')), await storedUser()]).toEqual(['ENOENT', undefined])
      await shop.set('id', sessionOf('first', 'ada'))
      expect([await save('id', sessionOf('id', 'eve')), await storedUser()]).toEqual(['ENOENT', 'ada'])
      expect([await save('first', sessionOf('second', 'bob')), await storedUser()]).toEqual(['saved', 'bob'])
      expect([await save('first', sessionOf('first', 'eve')), await storedUser()]).toEqual(['ENOENT', 'bob'])
    })(),
  ))

test('the generation of a session without metadata is its id', async () => {
  await virtual.run(shop.set('id', { cookie: cookieFor(MINUTE), user: 'ada' }))
  expect(await virtual.run(save('other', sessionOf('other', 'eve')))).toBe('ENOENT')
  expect(await virtual.run(save('id', sessionOf('id', 'bob')))).toBe('saved')
})

test('compareAndSet gives the session the lifetime of its cookie, and an expired cookie ends the session', async () => {
  const entry = () => virtual.run(virtual.cache.keyspace(shop.prefix, { codec: 'raw' }).getEntry('id'))
  await virtual.run(shop.set('id', sessionOf('id', 'ada')))
  await virtual.run(save('id', sessionOf('id', 'ada', HOUR)))
  expect((await entry())?.ttl).toBeCloseTo(HOUR, -3)

  // The cluster's clock stands still, so that no short time to live can end the session instead.
  const { cluster } = virtual
  const { logTime } = cluster
  const stoppedAt = logTime()
  cluster.logTime = () => stoppedAt
  expect(await virtual.run(save('id', sessionOf('id', 'ada', -1)))).toBe('saved')
  const left = await entry()
  cluster.logTime = logTime
  expect(left).toBeUndefined()
})

test('300 concurrent saves of one session all succeed', async () => {
  await virtual.run(shop.set('id', sessionOf('id', 'ada')))
  const saves = Array.from({ length: 300 }, () => save('id', sessionOf('id', 'ada')))
  expect(new Set(await virtual.run(Promise.all(saves)))).toEqual(new Set(['saved']))
})

test('compareAndSet writes the session and its time to live together, so that no destroy comes between them', async () => {
  const versionNow = async (): Promise<number> =>
    (await virtual.run(virtual.cache.keyspace(`shop${shops}:`, { codec: 'raw' }).getEntry('id'))).version
  await virtual.run(shop.set('id', sessionOf('id', 'ada')))
  const before = await versionNow()
  expect(await virtual.run(save('id', sessionOf('id', 'bob', HOUR)))).toBe('saved')
  expect(await versionNow()).toBe(before + 1)
})

test('no concurrent compareAndSet undoes a destroy or a regeneration', async () => {
  const logouts = {
    destroy: () => shop.destroy('id'),
    regenerate: () => save('id', sessionOf('next', 'guest')),
  }
  const check = async (saveTimes: number[], logoutTime: number, how: keyof typeof logouts): Promise<void> => {
    openShop()
    await shop.set('id', sessionOf('id', 'ada'))
    await Promise.all([
      ...saveTimes.map((at) => virtual.sleep(at).then(() => save('id', sessionOf('id', 'ada')))),
      virtual.sleep(logoutTime).then<unknown>(logouts[how]),
    ])
    expect(await storedUser()).toBe(how === 'destroy' ? undefined : 'guest')
  }
  await fc.assert(
    fc.property(
      fc.array(fc.nat(10), { minLength: 1, maxLength: 4 }),
      fc.nat(10),
      fc.constantFrom('destroy', 'regenerate'),
      (...sample) => virtual.run(check(...sample)),
    ),
    { numRuns: runsOf(60) },
  )
})
