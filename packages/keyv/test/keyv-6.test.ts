// Keyv 6 over a fake cluster in virtual time. The other tests use Keyv 5.
import { Keyv as Keyv5 } from 'keyv'
import { Keyv } from 'keyv-6'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { QuorateKeyv } from '../src/index.ts'
import { type VirtualCache, openVirtualCache } from './support/virtual-cache.ts'

let virtual: VirtualCache
beforeEach(async () => {
  virtual = await openVirtualCache()
})
afterEach(() => virtual.close())

const run = <T>(work: () => Promise<T>): Promise<T> => virtual.run(work())
const store = (): QuorateKeyv => new QuorateKeyv(virtual.cache)
const open = (namespace?: string): Keyv => new Keyv({ store: store(), namespace })
const all = async (keyv: Keyv): Promise<object> => Object.fromEntries(await Array.fromAsync(keyv.iterator()))

test('each method answers as the guide of Keyv 6 says', () =>
  run(async () => {
    const users = open('users')
    expect(await users.set('ada', { name: 'Ada' }, 60_000)).toBe(true)
    const entries = [
      { key: 'bob', value: 1 },
      { key: 'eve', value: 2 },
    ]
    expect(await users.setMany(entries)).toEqual([true, true])
    expect(await users.getMany(['ada', 'nobody', 'eve'])).toEqual([{ name: 'Ada' }, undefined, 2])
    expect(await users.hasMany(['bob', 'nobody'])).toEqual([true, false])
    expect(await users.deleteMany(['bob', 'nobody'])).toEqual([true, false])
    expect(await users.delete('bob')).toBe(false)
    expect(await all(users)).toEqual({ ada: { name: 'Ada' }, eve: 2 })
  }))

test('namespaces are apart, whatever characters they and their keys have', () =>
  run(async () => {
    const keys = ['c', 'b:c', 'a:b:c', 'a:a:b:c']
    const keyvs = [undefined, 'a', 'a:b', 'b'].map((namespace) => open(namespace))
    for (const [at, keyv] of keyvs.entries()) for (const key of keys) await keyv.set(key, `${at} ${key}`)
    const expected = keyvs.map((_, at) => Object.fromEntries(keys.map((key) => [key, `${at} ${key}`])))
    expect(await Promise.all(keyvs.map(all))).toEqual(expected)
    await keyvs[1].clear()
    expect(await Promise.all(keyvs.map(all))).toEqual(expected.with(1, {}))
  }))

test('the only Keyv of an adapter may change its namespace, and a Keyv with another one is refused', () =>
  run(async () => {
    await open('b').set('c', 3)
    const shared = store()
    const only = new Keyv({ store: shared })
    only.namespace = 'b'
    expect(await only.get('c')).toBe(3)
    expect(() => new Keyv({ store: shared, namespace: 'users' })).toThrow('create a separate store')
    const nameless = store()
    expect(new Keyv({ store: nameless }).namespace).toBeUndefined()
    expect(() => new Keyv({ store: nameless, namespace: 'a' })).toThrow('create a separate store')
  }))

test('Keyv 6 finds what Keyv 5 has stored under a namespace, and the other way round', () =>
  run(async () => {
    const older = new Keyv5({ store: store(), namespace: 'both' })
    await older.set('key', { of: 5 }, 60_000)
    expect(await open('both').get('key')).toEqual({ of: 5 })
    await open('both').set('key', { of: 6 })
    expect(await older.get('key')).toEqual({ of: 6 })
  }))

test.each([-5, 0, 0.5, 60_000, 1e15, Infinity, Number.NaN])(
  "a ttl of %d does what it does with Keyv's own store",
  async (ttl) => {
    const [ours, own] = [open('users'), new Keyv()]
    for (const keyv of [ours, own])
      await run(() => keyv.set('key', 'old').then(() => keyv.set('key', 'new', ttl)))
    await run(() => virtual.sleep(1_000))
    expect(await run(() => ours.get('key'))).toBe(await own.get('key'))
  },
)

test('a clock that goes wrong deletes nothing', () =>
  run(async () => {
    const users = open('users')
    await users.set('ada', 'here', 60_000)
    for (const ahead of [120_000, 0]) {
      virtual.ahead = ahead
      expect(await users.get('ada')).toBe('here')
    }
  }))

test('a failure is told once as an event, or thrown where nobody listens', () =>
  run(async () => {
    const users = open('users')
    await virtual.cache.close()
    await expect(users.get('ada')).rejects.toMatchObject({ code: 'CLOSED' })
    const errors: unknown[] = []
    users.on('error', (error) => errors.push(error.code))
    expect(await users.get('ada')).toBeUndefined()
    expect(errors).toEqual(['CLOSED'])
  }))
