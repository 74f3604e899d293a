import { resultsByKey } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { type Entry, QuorateError, connect } from '../../src/index.ts'
import { type FakeCluster, createFakeCluster } from '../support/fake-cluster.ts'

interface User {
  readonly name: string
}

async function open() {
  const cluster = await createFakeCluster()
  const cache = await cluster.time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  return { cluster, cache, run: <T>(promise: Promise<T>) => cluster.time.until(promise) }
}

const expiresAt = (entry: Entry | undefined, { logTime }: FakeCluster): number =>
  (entry?.expiresAt ?? 0) - logTime()

test('a keyspace adds its prefix to the key of every operation', async () => {
  const { cache, run } = await open()
  const users = cache.keyspace<User>('user:')
  const { version } = await run(users.set('1', { name: 'Ada' }))
  expect(await run(cache.getEntry('user:1'))).toMatchObject({ value: { name: 'Ada' }, version })
  expect(await run(users.get('1'))).toEqual({ name: 'Ada' })
  expect(await run(users.getEntry('user:1'))).toBeUndefined()
  await run(users.set(new Uint8Array([50]), { name: 'Bob' }))
  expect(await run(cache.get('user:2'))).toEqual({ name: 'Bob' })
  expect(await run(users.set('1', { name: 'Eve' }, { ifAbsent: true }))).toMatchObject({ applied: false })
  expect(await run(users.touch('1', 5_000))).toBe(true)
  expect(await run(users.persist('1'))).toBe(true)
  expect(await run(users.del('1'))).toBe(true)
  expect(await run(cache.keyspace<number>('hits:').incr('home', 2))).toBe(2)
  expect(await run(cache.get('hits:home'))).toBe(2)
  await run(cache.close())
})

test('the batch operations of a keyspace return results under the keys that the caller passed', async () => {
  const { cache, run } = await open()
  const users = cache.keyspace<User>('user:')
  const results = await run(
    resultsByKey(
      users.setMany([
        ['a', { name: 'A' }],
        ['b', { name: 'B' }],
        ['c', (() => 1) as unknown as User],
      ]),
    ),
  )
  expect([...results.keys()]).toEqual(['a', 'b', 'c'])
  expect(results.get('c')).toMatchObject({ code: 'VALUE_INVALID', outcome: 'not-done' })
  const bytes = new Uint8Array([97])
  expect(await run(users.getMany<string | Uint8Array>(['b', bytes, 'none']))).toEqual(
    new Map<string | Uint8Array, User>([
      ['b', { name: 'B' }],
      [bytes, { name: 'A' }],
    ]),
  )
  expect(await run(users.delMany(['a', 'none']))).toEqual(
    new Map([
      ['a', true],
      ['none', false],
    ]),
  )
  expect(await run(cache.get('user:a'))).toBeUndefined()
  await run(cache.close())
})

test('delMany returns a result for each key, including an error for an invalid key', async () => {
  const { cache, run } = await open()
  await run(cache.set('a', 1))
  const results = await run(resultsByKey(cache.delMany(['a', '', 'b'.repeat(16_385), '\ud800'])))
  expect(results.get('a')).toBe(true)
  for (const key of ['', 'b'.repeat(16_385), '\ud800'])
    expect(results.get(key)).toMatchObject({ code: 'KEY_INVALID', outcome: 'not-done' })
  await expect(run(cache.delMany(['a'], { timeout: Number.NaN }))).rejects.toMatchObject({
    code: 'ARGUMENT_INVALID',
  })
  await run(cache.close())
})

test('a keyspace has its own codec and default ttl, and a write can override the ttl', async () => {
  const { cluster, cache, run } = await open()
  const jsonUsers = cache.keyspace<User>('text:', { codec: 'json', ttl: 60_000 })
  await run(jsonUsers.set('1', { name: 'Ada' }))
  const stored = [...cluster.groups.values()].flatMap(({ entries }) => [...entries])
  const value = new Map(stored).get('text:1')?.value
  expect(value?.type === 'bytes' && Buffer.from(value.bytes).toString()).toBe('{"name":"Ada"}')
  expect(expiresAt(await run(jsonUsers.getEntry('1')), cluster)).toBeGreaterThan(50_000)
  await run(jsonUsers.set('1', { name: 'Ada' }, { ttl: 5_000 }))
  expect(expiresAt(await run(jsonUsers.getEntry('1')), cluster)).toBeLessThan(6_000)
  await run(jsonUsers.setMany([['2', { name: 'Bob' }]]))
  expect(expiresAt(await run(jsonUsers.getEntry('2')), cluster)).toBeGreaterThan(50_000)
  await run(jsonUsers.update('2', (user) => user))
  expect(expiresAt(await run(jsonUsers.getEntry('2')), cluster)).toBeGreaterThan(50_000)
  await run(cache.close())
})

test('creating a keyspace with an invalid prefix, ttl or codec throws', async () => {
  const { cache, run } = await open()
  const codeOf = (make: () => unknown): string => {
    try {
      make()
      return 'accepted'
    } catch (error) {
      return error instanceof QuorateError ? error.code : 'another error'
    }
  }
  for (const prefix of ['', 'p'.repeat(16_385), '\udc00', 7 as unknown as string])
    expect(codeOf(() => cache.keyspace(prefix))).toBe('KEY_INVALID')
  for (const ttl of [0, -1, Number.NaN, Number.POSITIVE_INFINITY, 1e300])
    expect(codeOf(() => cache.keyspace('p:', { ttl }))).toBe('ARGUMENT_INVALID')
  expect(codeOf(() => cache.keyspace('p:', { codec: 'yaml' as 'json' }))).toBe('ARGUMENT_INVALID')
  await run(cache.close())
})

test('a keyspace refuses a key with KEY_INVALID if it is empty, ill-formed, or too long with the prefix', async () => {
  const { cache, run } = await open()
  const space = cache.keyspace('p:')
  const wrong = [
    '',
    'k'.repeat(16_383),
    '\udc00',
    new Uint8Array(0),
    new Uint8Array(16_383),
    undefined as unknown as string,
  ]
  for (const key of wrong) {
    const refusal = { code: 'KEY_INVALID', outcome: 'not-done' }
    await expect(run(space.get(key))).rejects.toMatchObject(refusal)
    await expect(run(space.set(key, 1))).rejects.toMatchObject(refusal)
    await expect(run(space.update(key, () => 1))).rejects.toMatchObject(refusal)
  }
  await run(cache.close())
})
