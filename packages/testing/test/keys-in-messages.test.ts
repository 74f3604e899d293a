// A key can be a secret, so a message shows only its prefix (docs/guide/errors.md).
import { inspect } from 'node:util'
import type { Cache, QuorateError } from '@quorate/client'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createTestCache } from '../src/index.ts'

const KEY = 'token:SECRET'
const BINARY_KEY = Buffer.concat([Buffer.from(KEY), Buffer.of(0xff)])
const SECRET = new RegExp(`SECRET|${Buffer.from('SECRET').toString('hex')}`)

async function open(): Promise<Cache> {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  return cache
}

const asJson = async (cache: Cache) => {
  await cache.set(KEY, { not: 'JSON' })
  return cache.keyspace('token:', { codec: 'json' })
}

const emitted = (cache: Cache, start: () => Promise<unknown>): Promise<never> =>
  new Promise((_, reject) => {
    cache.on('error', ({ error }) => reject(error))
    start().catch(reject)
  })

test.each<[string, (cache: Cache) => Promise<unknown>]>([
  ['a scan that cannot decode a value', async (cache) => (await asJson(cache)).scan().next()],
  ['a getMany that cannot decode a value', async (cache) => (await asJson(cache)).getMany(['SECRET'])],
  [
    'a watch that cannot decode a value',
    async (cache) => (await asJson(cache)).watch({ key: 'SECRET' }, { current: true }).next(),
  ],
  ['a scan that finds a binary key', (cache) => cache.set(BINARY_KEY, 1).then(() => cache.scan().next())],
  [
    'a transaction that has a key twice',
    (cache) => cache.transact([KEY, KEY].map((key) => ({ op: 'del', key }))),
  ],
  ['a loader that loads its own key', (cache) => cache.getOrSet(KEY, () => cache.getOrSet(KEY, () => 1))],
  [
    'a loaded value that cannot be stored',
    (cache) => emitted(cache, () => cache.getOrSet(KEY, () => () => 1)),
  ],
])('the error of %s shows the prefix, and has the whole key only in its field key', async (_, fail) => {
  const error = (await fail(await open()).catch((thrown: unknown) => thrown)) as QuorateError
  expect(error.message).toContain('"token:…"')
  expect(inspect(error, { depth: null })).not.toMatch(SECRET)
  expect(Buffer.from(error.key ?? '').toString()).toContain(KEY)
})

test.each([KEY, 'SECRET', '{SECRET}:cart', 'SECRET@example.com:cart', 'token:SECRET:cart'])(
  'the warning of a value that is not cached does not show the key %s',
  async (key) => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
    onTestFinished(() => warn.mockRestore())
    await (await open()).getOrSet(key, () => () => 1)
    expect(warn).toHaveBeenCalledOnce()
    expect(inspect(warn.mock.calls, { depth: null })).not.toMatch(SECRET)
  },
)
