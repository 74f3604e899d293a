// The forms of the arguments that list keys, tags or entries (docs/guide/client.md, "Many keys").
import { describe, expect, test } from 'vitest'
import type { Cache, Keyspace } from '../../src/index.ts'
import { inVirtualTime } from '../support/loaders.ts'

type View = Pick<Keyspace<unknown>, 'get' | 'set' | 'del' | 'getMany' | 'setMany' | 'delMany'>

describe.each<[string, (cache: Cache) => View]>([
  ['a cache', (cache) => cache],
  ['a keyspace', (cache) => cache.keyspace('user:')],
])('%s', (_, viewOf) => {
  test.each(['12', Buffer.from('12') as never])('takes the single key %j as a list of that key', (key) =>
    inVirtualTime(async ({ cache }) => {
      const users = viewOf(cache)
      await users.setMany(Object.entries({ 1: 'a', 2: 'b', 12: 'c' }))
      expect([...(await users.getMany(key))]).toEqual([[key, 'c']])
      expect([...(await users.delMany(key))]).toEqual([[key, true]])
      expect([...(await users.getMany(['1', '2', '12'])).keys()]).toEqual(['1', '2'])
    }),
  )

  test('refuses keys as separate arguments', () =>
    inVirtualTime(async ({ cache }) => {
      await expect(viewOf(cache).del('a', 'b' as never)).rejects.toMatchObject({
        code: 'ARGUMENT_INVALID',
        hint: expect.stringContaining("delMany(['a', 'b'])"),
      })
      await expect(viewOf(cache).delMany('a', 'b' as never)).rejects.toHaveProperty(
        'code',
        'ARGUMENT_INVALID',
      )
      await expect(viewOf(cache).getMany('a', 'b' as never)).rejects.toHaveProperty(
        'code',
        'ARGUMENT_INVALID',
      )
    }))

  test.each<[unknown]>([
    [[['a', 1], { key: 'b', value: 2 }]],
    [{ a: 1 }],
    [['a', 1]],
    [[Buffer.from('a'), Buffer.from('1')]],
    [[null]],
    ['a1'],
  ])('refuses setMany(%j) before any write, and shows the right form', (entries) =>
    inVirtualTime(async ({ cache, commands }) => {
      await expect(viewOf(cache).setMany(entries as never)).rejects.toMatchObject({
        code: 'ARGUMENT_INVALID',
        operation: 'setMany',
        message: expect.stringContaining("setMany([['a', 1], ['b', 2]])"),
      })
      expect(commands()).toEqual([])
    }),
  )

  test('takes the entries of setMany from an iterator that runs only once', () =>
    inVirtualTime(async ({ cache }) => {
      await viewOf(cache).setMany(new Map([['a', 1]]).entries())
      expect(await viewOf(cache).get('a')).toBe(1)
    }))
})

const options = { tags: 'news' as never }

test.each<[string, (cache: Cache) => Promise<unknown>]>([
  ['set', (cache) => cache.set('key', 1, options)],
  ['setMany', (cache) => cache.setMany([['key', 1]], options)],
  ['getOrSet', (cache) => cache.getOrSet('key', () => 1, options)],
  ['keyspace', (cache) => cache.keyspace('k', options).set('ey', 1)],
])('one string is one tag in %s, and in a read', (_, write) =>
  inVirtualTime(async ({ cache }) => {
    await write(cache)
    expect(await cache.getEntry('key', options)).toHaveProperty('tags', ['news'])
  }),
)
