// A `destroy` that fails because the cluster is away is repeated (docs/guide/adapters.md, "express-session").
import { connect } from '@quorate/client'
import { expect, onTestFinished, test } from 'vitest'
import { refused } from '../../client/test/support/scripted.ts'
import { openVirtualCache } from '../../keyv/test/support/virtual-cache.ts'
import { cookieFor, type Loaded, MINUTE, Shop } from './support/shop.ts'

const sessionOf = (user: string) => ({ cookie: cookieFor(MINUTE), user })

/** Returns two servers with a client each. Ada has signed in at the second. */
async function open() {
  const virtual = await openVirtualCache()
  const { cache, cluster, run } = virtual
  onTestFinished(() => virtual.close())
  const second = await run(connect(cluster.addresses, { runtime: cluster.runtime }))
  const shop = new Shop(virtual, { prefix: 'session:' })
  const other = new Shop({ ...virtual, cache: second }, { prefix: 'session:' })
  const errors: unknown[] = []
  cache.on('error', ({ error }) => errors.push(error))
  await run(other.set('id', sessionOf('ada')))
  /** The outage ends when the call fails, and so before the first repeat. */
  const failToDestroy = async (): Promise<unknown> => {
    cluster.script = () => refused('OVERLOADED')
    const error = await shop.destroy('id').catch((thrown: unknown) => thrown)
    cluster.script = () => 'serve'
    return error
  }
  const laterUser = async (): Promise<string | undefined> => {
    await virtual.sleep(10_000)
    return (await other.get('id'))?.user
  }
  return { run, shop, other, errors, failToDestroy, laterUser }
}

test.each<[string, (shop: Shop, loaded: Loaded) => unknown]>([
  ['read', () => undefined],
  ['touched', (shop, loaded) => shop.answer(loaded, false)],
  ['saved', (shop, loaded) => shop.answer(loaded, true)],
])('a session that was %s before a failed destroy is gone after the outage', async (_, use) => {
  const { run, shop, errors, failToDestroy, laterUser } = await open()
  await run(shop.load('id').then((loaded) => use(shop, loaded as Loaded)))
  expect(await run(failToDestroy())).toMatchObject({ outcome: 'unknown' })
  expect([await run(laterUser()), errors]).toEqual([undefined, []])
})

test('a slow request of the same server cannot save the session before the repeat', async () => {
  const { run, shop, failToDestroy, laterUser } = await open()
  const slow = (await run(shop.load('id'))) as Loaded
  await run(failToDestroy().then(() => shop.answer(slow, true)))
  expect(await run(laterUser())).toBeUndefined()
})

test.each(['shop', 'other'] as const)(
  'the repeat spares a new session with the same id, from %s',
  async (name) => {
    const { run, errors, failToDestroy, laterUser, ...shops } = await open()
    await run(shops.shop.get('id'))
    await run(failToDestroy().then(() => shops[name].set('id', sessionOf('bob'))))
    expect(await run(laterUser())).toBe('bob')
    expect(errors).toMatchObject(name === 'other' ? [{ code: 'CONFLICT' }] : [])
  },
)

test('the destroy of a session that the store has not seen is not repeated, and says so', async () => {
  const { run, failToDestroy, laterUser } = await open()
  expect(await run(failToDestroy())).toMatchObject({ outcome: 'not-done' })
  expect(await run(laterUser())).toBe('ada')
})
