// What a loader brings reaches its callers, also if no cluster can keep it.
import process from 'node:process'
import { beforeEach, expect, type MockInstance, test, vi } from 'vitest'
import { type Cache, connect, type LoadContext } from '../../src/index.ts'
import { openTwo as open, slow } from '../support/loaders.ts'

const row = { homepage: new URL('https://example.org') }
const large = 'x'.repeat(1_100_000)

let warn: MockInstance
beforeEach(() => {
  warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  return () => warn.mockRestore()
})

function errorsOf(cache: Cache): string[] {
  const codes: string[] = []
  cache.on('error', ({ error }) => codes.push((error as { readonly code: string }).code))
  return codes
}

test.each([
  ['VALUE_TOO_LARGE', large],
  ['VALUE_INVALID', 'Holiday \u{1F3D6}'.slice(0, 9)],
  ['VALUE_INVALID', row],
] as const)(
  'getOrSet returns a value that cannot be stored, and emits one error event: %s',
  async (code, value) => {
    const { cluster, cache, other, run } = await open()
    const errors = errorsOf(cache)
    const source = slow<unknown>(cluster, value, 100)
    const callers = Array.from({ length: 100 }, () => cache.getOrSet('key', source.loader))
    for (const got of await run(Promise.all(callers))) expect(got).toBe(value)
    expect(source.calls).toBe(1)
    expect(errors).toEqual([code])
    expect(await run(cache.get('key'))).toBeUndefined()
    // It can be kept again.
    expect(await run(other.getOrSet('key', () => 'short'))).toBe('short')
    expect(await run(cache.get('key'))).toBe('short')
  },
)

test('clients that wait for an uncacheable value then all load at once, and later calls load without waiting', async () => {
  const { cluster, run } = await open()
  const clients = await run(
    Promise.all(Array.from({ length: 20 }, () => connect(cluster.addresses, { runtime: cluster.runtime }))),
  )
  const source = slow(cluster, large, 1_000)
  const request = async (): Promise<number> => {
    const begun = cluster.time.nowMs
    const got = await run(
      Promise.all(clients.flatMap((one) => [1, 2].map(() => one.getOrSet('key', source.loader)))),
    )
    expect(got.every((value) => value === large)).toBe(true)
    return cluster.time.nowMs - begun
  }
  expect(await request()).toBeLessThan(2_100)
  expect(source.calls).toBe(20)
  for (let round = 0; round < 12; round += 1) expect(await request()).toBeLessThan(1_020)
  // A loader that finds nothing takes the note away.
  const [first] = clients
  expect(await run(first?.getOrSet('key', () => undefined) ?? Promise.resolve(1))).toBeUndefined()
  await cluster.time.run(20)
  expect(cluster.group(1).entries.has('key')).toBe(false)
})

test('a stale value is deleted if its reloaded value cannot be stored', async () => {
  const { cluster, cache, other, run } = await open()
  const errors = errorsOf(cache)
  const times = { ttl: 1_000, staleWhileRevalidate: 60_000 }
  await run(cache.getOrSet('page', () => 'old', times))
  await cluster.time.run(1_500)
  expect(await run(cache.getOrSet('page', () => large, times))).toBe('old')
  await cluster.time.run(20)
  expect(errors).toEqual(['VALUE_TOO_LARGE'])
  expect(await run(other.get('page'))).toBeUndefined()
  expect(await run(other.getOrSet('page', () => large, times))).toBe(large)
})

test('a load of an uncacheable value does not remove a value that was written during the load', async () => {
  const { cluster, cache, other, run } = await open()
  const loading = cache.getOrSet('key', slow(cluster, large).loader)
  await cluster.time.run(50)
  await run(other.set('key', 'newer'))
  expect(await run(loading)).toBe(large)
  await cluster.time.run(20)
  expect(await run(other.get('key'))).toBe('newer')
})

test('a call that has waited for a load beyond awayAfter gets its value, also if a newer one was stored', async () => {
  const { cluster, cache, other, run } = await open()
  await run(cache.getOrSet('key', () => large))
  const source = slow(cluster, 'loaded', 2_500)
  const calls = Promise.all([1, 2].map(() => cache.getOrSet('key', source.loader)))
  await cluster.time.run(2_400)
  await run(other.set('key', 'newer'))
  expect(await run(calls)).toEqual(['newer', 'loaded'])
  expect(source.calls).toBe(1)
})

test('a call that has waited for a load reads the newer value that this load found', async () => {
  const { cluster, cache, other, run } = await open()
  await run(other.set('opens a session', 0))
  const source = slow(cluster, 'loaded', 100)
  await run(cache.getOrSet('key', () => large))
  const calls = Promise.all([1, 2].map(() => cache.getOrSet('key', source.loader)))
  await cluster.time.run(99)
  await run(other.set('key', 'newer'))
  expect(await run(calls)).toEqual(['newer', 'newer'])
})

test('a client warns once about a value that is not cached, and only if it has no error listener', async () => {
  const { cache, run } = await open()
  const stopListening = cache.on('error', () => {})
  await run(cache.getOrSet('first', () => row))
  stopListening()
  await run(cache.getOrSet('second:1', () => row))
  await run(cache.keyspace('other:').getOrSet('third', () => large))
  expect(warn).toHaveBeenCalledExactlyOnceWith(
    expect.stringContaining('"second:…" was not cached: cannot store an instance of URL at value.homepage'),
    expect.objectContaining({
      code: 'QUORATE_NOT_CACHED',
      detail: expect.stringMatching(/classes.*stringify/),
    }),
  )
})

test('getOrSet caches a row that contains a Date', async () => {
  const { cache, other, run } = await open()
  const user = { id: 1, createdAt: new Date(5), deletedAt: undefined }
  await run(cache.getOrSet('user', () => user))
  expect(await run(other.getOrSet('user', () => 'loaded again'))).toStrictEqual(user)
})

const numbered = (count: number): string[] => Array.from({ length: count }, (_, at) => `row:${at}`)

/** What a loader may derive from its data, but no entry can have. */
const beyondLimits: readonly (readonly [string, (context: LoadContext) => void, string])[] = [
  ['a 1,001st tag', ({ tag }) => numbered(1_001).forEach((one) => tag(one)), 'at most 1000 tags'],
  ['a tag of 4,097 characters', ({ tag }) => tag('x'.repeat(4_097)), '1 to 4096 characters'],
  ['an empty tag', ({ tag }) => tag('row:1', ''), '1 to 4096 characters'],
  ['a tag with half an emoji', ({ tag }) => tag('\u{1F3D6}'.slice(0, 1)), 'well-formed'],
  ['a time to live of eleven years', ({ setTtl }) => setTtl('4015d'), 'ttl must be from'],
]

test.each(beyondLimits)(
  'a value whose loader gives it %s is returned and not stored, and replaces a stale value',
  async (_, describe, reason) => {
    const { cluster, cache, other, run } = await open()
    const errors: unknown[] = []
    cache.on('error', ({ error }) => errors.push(error))
    const load = (context: LoadContext): string => (describe(context), 'new')
    const options = { ttl: 1_000, staleWhileRevalidate: 60_000, tags: [] }
    const callers = [1, 2, 3].map(() => cache.getOrSet('key', load, options))
    expect(await run(Promise.all(callers))).toEqual(['new', 'new', 'new'])
    expect(await run(other.get('key'))).toBeUndefined()

    await run(cache.getOrSet('stale', () => 'old', options))
    await cluster.time.run(1_500)
    expect(await run(cache.getOrSet('stale', load, options))).toBe('old')
    await cluster.time.run(50)
    expect(await run(other.get('stale'))).toBeUndefined()
    const reported = { code: 'VALUE_INVALID', message: expect.stringContaining(reason) as unknown }
    expect(errors).toMatchObject([reported, reported])
  },
)

test('a tag that is no string, or a time to live that is no duration, still fails the call', async () => {
  const { cache, run } = await open()
  const mistakes = [
    ({ tag }: LoadContext) => tag(7 as unknown as string),
    ({ setTtl }: LoadContext) => setTtl('soon' as '1s'),
  ]
  for (const load of mistakes)
    await expect(run(cache.getOrSet('key', load))).rejects.toMatchObject({ code: 'ARGUMENT_INVALID' })
})
