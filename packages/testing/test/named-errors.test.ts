// An error names the call that failed (docs/guide/errors.md). These tests need a test cache for its locks, watches and near cache.
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { inspect } from 'node:util'
import { resultsByKey } from '@quorate/protocol'
import { type Client, type Keyspace, QuorateError } from '@quorate/client'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { createTestCache } from '../src/index.ts'

type Call = (users: Keyspace<unknown>, options: object) => Promise<unknown>

const KEY = 'user:secret'
const ignore = (): undefined => undefined

const calls: [operation: string, key: string | undefined, call: Call][] = [
  ['get', KEY, (users, options) => users.get('secret', options)],
  ['getEntry', KEY, (users, options) => users.getEntry('secret', options)],
  ['has', KEY, (users, options) => users.has('secret', options)],
  ['set', KEY, (users, options) => users.set('secret', 1, options)],
  ['set', KEY, (users, options) => users.set('secret', 1, { ...options, tags: ['a'] })],
  ['del', KEY, (users, options) => users.del('secret', options)],
  ['touch', KEY, (users, options) => users.touch('secret', 1, options)],
  ['persist', KEY, (users, options) => users.persist('secret', options)],
  ['incr', KEY, (users, options) => users.incr('secret', 1, options)],
  ['limit', KEY, (users, options) => users.limit('secret', { ...options, max: 1, window: '1m' })],
  ['update', KEY, (users, options) => users.update('secret', ignore, options)],
  ['getOrSet', KEY, (users, options) => users.getOrSet('secret', ignore, options)],
  ['getMany', KEY, (users, options) => users.getMany(['secret'], options)],
  ['lock', KEY, (users, options) => users.lock('secret', options)],
  ['scan', KEY, async (users, options) => users.scan('secret', options).next()],
  ['watch', KEY, async (users, options) => users.watch({ key: 'secret' }, options).ready],
  ['clear', 'user:', (users, options) => users.clear(options)],
  ['transact', undefined, (users, options) => users.transact([{ op: 'del', key: 'secret' }], options)],
  ['invalidate', undefined, (users, options) => users.invalidate('a', options)],
  ['invalidateAll', undefined, (users, options) => users.invalidateAll(options)],
  ['moment', undefined, (users, options) => users.moment(options)],
]

let cache: Client
beforeAll(async () => void (cache = await createTestCache({ timeout: '60s', nearCacheBytes: 1_000_000 })))
afterAll(() => cache.close())

const nameOf = (error: unknown): unknown =>
  error instanceof QuorateError ? [error.operation, error.key] : error
const aborted = { signal: AbortSignal.abort() }

describe.each([false, true])('with tracing %s', (isTraced) => {
  test.each(calls)('the errors of %s name the call, and print no key', async (operation, key, call) => {
    for (const name of isTraced ? ['tracing:quorate:call:start', 'tracing:quorate:command:start'] : []) {
      subscribe(name, ignore)
      onTestFinished(() => void unsubscribe(name, ignore))
    }
    for (const options of [aborted, { timeout: -1 }]) {
      const error = await call(cache.keyspace('user:'), options).catch((thrown: unknown) => thrown)
      expect(nameOf(error)).toEqual([operation, key])
      expect(inspect(error)).toContain(`operation: '${operation}'`)
      expect(inspect(error) + JSON.stringify(error)).not.toContain('secret')
    }
  })
})

test('an error that depends on the stored value names the call, also from the near cache', async () => {
  // The client repeats the aborted invalidations of the tests above.
  await cache.settled()
  await cache.set('json:plain', { not: 'JSON' })
  await cache.set('json:tagged', { not: 'JSON' }, { tags: ['a'] })
  expect(await cache.incr('json:plain').catch(nameOf)).toEqual(['incr', 'json:plain'])
  const json = cache.keyspace('json:', { codec: 'json', consistency: 'lease' })
  for (const key of ['plain', 'plain', 'plain', 'tagged', 'tagged', 'tagged'])
    expect(await json.getEntry(key).catch(nameOf)).toEqual(['getEntry', `json:${key}`])
  expect(await json.scan('p').next().catch(nameOf)).toEqual(['scan', 'json:plain'])
})

test('each failed key of a batch has an error of its own, even if one failure ended them all', async () => {
  const entries = Object.entries({ a: 1, b: 2 })
  const batches = [
    ['setMany', await resultsByKey(cache.setMany(entries, aborted))],
    ['setMany', await resultsByKey(cache.setMany(entries, { ...aborted, tags: ['a'] }))],
    ['delMany', await resultsByKey(cache.delMany(['a', 'b'], aborted))],
  ] as const
  for (const [operation, results] of batches)
    expect([...results.values()].map(nameOf)).toEqual(entries.map(([key]) => [operation, key]))
})

test.each<[string, (fail: () => never) => Promise<unknown>]>([
  ['getOrSet', (fail) => cache.getOrSet('outer:1', fail)],
  ['update', (fail) => cache.update('outer:2', fail)],
  ['lock', (fail) => cache.lock('outer:3', fail)],
  ['lead', (fail) => cache.lead('outer:4', fail)],
])('%s passes the error of its callback on unchanged', async (_, call) => {
  const inner = await cache.get('inner', aborted).catch((error: unknown) => error)
  const fail = (): never => {
    throw inner
  }
  await expect(call(fail)).rejects.toBe(inner)
  expect(nameOf(inner)).toEqual(['get', 'inner'])
})
