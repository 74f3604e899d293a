// The options that only cause a warning, and the hints for wrong settings. testing/test/options/refused-options.test.ts has those that are refused.
import { inspect } from 'node:util'
import { expect, onTestFinished, test, vi } from 'vitest'
import { type Cache, connect } from '../../src/index.ts'
import { createScripted } from '../support/scripted.ts'

async function warningsOf(call: (cache: Cache) => Promise<unknown>): Promise<unknown[]> {
  const { cluster, cache } = await createScripted()
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  await cluster.time.until(call(cache).then(() => call(cache)))
  return warn.mock.calls.map(([message]) => message)
}

test.each<[string, (cache: Cache) => Promise<unknown>]>([
  [
    '"grace": use "staleWhileRevalidate"',
    (cache) => cache.getOrSet('key', () => 1, { grace: '1h' } as never),
  ],
  ['"hardTimeout": use "timeout"', (cache) => cache.getOrSet('key', () => 1, { hardTimeout: '1s' } as never)],
  ['"forceFresh", and has none', (cache) => cache.getOrSet('key', () => 1, { forceFresh: true } as never)],
  ['"tll": did you mean "ttl"', (cache) => cache.set('key', 1, { tll: 1 } as never)],
  ['"maxage": did you mean "maxAge"', (cache) => cache.get('key', { maxage: 1 } as never)],
  ['"ifversion": did you mean "ifVersion"', (cache) => cache.del('key', { ifversion: 1 } as never)],
  ['"awy": did you mean "away"', (cache) => Promise.resolve(cache.on('awy' as never, () => {}))],
  ['"expire": did you mean "ttl"', (cache) => cache.set('key', 1, { expire: 1 } as never)],
  ['"timeoutMs": did you mean "timeout"', (cache) => cache.set('key', 1, { timeoutMs: 1 } as never)],
  ['"cacheTags": did you mean "tags"', (cache) => cache.set('key', 1, { cacheTags: 1 } as never)],
  ['"rags": did you mean "tags"', (cache) => cache.set('key', 1, { rags: 1 } as never)],
  ['"ofAbsent": did you mean "ifAbsent"', (cache) => cache.set('key', 1, { ofAbsent: 1 } as never)],
])('a call with a misplaced option succeeds, and warns once: %s', async (message, call) => {
  expect(await warningsOf(call)).toEqual([expect.stringContaining(message)])
})

test.each<[string, (cache: Cache, options: never) => unknown]>([
  ['holdr', (cache, options) => cache.lock('job', options, () => 1)],
  ['cots', (cache, options) => cache.limit('key', options)],
  ['curent', (cache, options) => cache.watch({ key: 'key' }, options)],
  ['signl', (cache, options) => cache.admin.view(options)],
])('lock, limit, watch and admin warn of a misspelled option, even if they fail: %s', async (name, call) => {
  const options = { [name]: 1, signal: AbortSignal.abort() } as never
  const warnings = await warningsOf((cache) =>
    Promise.allSettled([Promise.resolve().then(() => call(cache, options))]),
  )
  expect(warnings).toEqual([expect.stringContaining(`"${name}": did you mean`)])
})

test.each([
  ['keyPrefix', "cache.keyspace('tenant-a:')"],
  ['db', 'cache.database(0)'],
  ['password', 'the options of connect are'],
  ['ttl', 'pass it to keyspace'],
  ['stdTTL', 'pass it to keyspace'],
  ['tokn', 'did you mean "token"'],
])('connect refuses %s with the way to do it, and without its value', async (name, advice) => {
  const { cluster } = await createScripted()
  const options = { runtime: cluster.runtime, unset: undefined, [name]: 'secret' }
  const connecting = connect(cluster.addresses, options).catch((error: unknown) => error)
  const error = await cluster.time.until(connecting)
  expect(error).toMatchObject({
    code: 'ARGUMENT_INVALID',
    message: expect.stringContaining(`"${name}"`),
    hint: expect.stringContaining(advice),
  })
  expect(inspect(error)).not.toContain('secret')
})

test.each([
  ['frozn', 'did you mean "frozen"'],
  ['colour', 'the options of keyspace are'],
  ['whenAway', 'pass it to each call'],
  ['timeout', 'pass it to connect'],
  ['stdTTL', 'use "ttl"'],
])('keyspace refuses %s with the way to do it', async (name, advice) => {
  const { cache } = await createScripted()
  expect(() => cache.keyspace('k', { [name]: 1 })).toThrow(
    expect.objectContaining({ code: 'ARGUMENT_INVALID', hint: expect.stringContaining(advice) }),
  )
})

test('options that include the right name, or the application’s own fields, cause no warning', async () => {
  const options = { ttl: 1_000, maxAge: 500, owner: 'billing', xx: undefined }
  expect(await warningsOf((cache) => cache.set('key', 1, options))).toEqual([])
})

test('one object with the options of several calls causes no warning', async () => {
  const options = {
    ttl: 1_000,
    timeout: 1_000,
    tls: false,
    token: 'secret',
    lease: 100,
    id: 1,
    host: 'a',
    flags: 1,
  }
  expect(
    await warningsOf((cache) => cache.set('key', 1, options).then(() => cache.get('key', options))),
  ).toEqual([])
})

test.each([50, 'EX', null])(
  'set refuses %j in place of its options, and shows the right call',
  async (wrong) => {
    const { cache } = await createScripted()
    await expect(cache.set('key', 1, wrong as never)).rejects.toMatchObject({
      code: 'ARGUMENT_INVALID',
      hint: expect.stringContaining('ttl'),
    })
  },
)
