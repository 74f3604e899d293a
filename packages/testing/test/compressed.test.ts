// The codec `compressed` with the client's other features, through a real node (docs/guide/values.md, "Compression").
import { type Codec, compressed } from '@quorate/client'
import { afterAll, expect, test } from 'vitest'
import { createTestCache } from '../src/index.ts'

const cache = await createTestCache({ codec: compressed() })
const raw = await cache.connect({ codec: 'raw' })
afterAll(() => cache.close())

const page = { html: '<p>größe</p>'.repeat(1_000) }
const storedBytes = async (key: string): Promise<number | undefined> =>
  (await raw.get<Uint8Array>(key))?.length

test.each(['msgpack', 'json', 'stringify'] as const)(
  'it reads what %s wrote, which alone refuses a compressed value',
  async (codec) => {
    const inner = cache.keyspace('mixed:', { codec })
    const outer = cache.keyspace('mixed:', { codec: compressed(codec) })
    await inner.set('old', page)
    await outer.set('new', page)
    await outer.set('small', ['a'])
    expect([await outer.get('old'), await outer.get('new'), await inner.get('small')]).toEqual([
      page,
      page,
      ['a'],
    ])
    await expect(inner.get('new')).rejects.toMatchObject({ code: 'VALUE_INVALID' })
  },
)

test('counters, conditions, transactions, watches and tags work', async () => {
  await cache.set('count', 1)
  expect(await cache.incr('count')).toBe(2)
  const watch = cache.watch({ key: 'page' })
  await watch.ready
  await cache.transact([{ op: 'set', key: 'page', value: page }])
  expect((await watch.next()).value).toMatchObject({ value: page })
  expect(await cache.set('page', 'other', { ifAbsent: true })).toMatchObject({ applied: false, value: page })
  await cache.getOrSet('tagged', () => page, { ttl: '1h', tags: ['pages'] })
  expect(await cache.get('tagged')).toEqual(page)
  for (const key of ['page', 'tagged']) expect(await storedBytes(key)).toBeLessThan(500)
  await cache.invalidate('pages')
  expect(await cache.get('tagged')).toBeUndefined()
})

test('the options classes, bytes and frozen apply as without compression', async () => {
  const value = { ...page, vector: Float32Array.of(0.5), bytes: Uint8Array.of(1) }
  const classes = { Float32Array }
  await cache.keyspace('typed:', { classes }).set('1', value)
  expect(await storedBytes('typed:1')).toBeLessThan(500)
  expect(await cache.keyspace('typed:', { classes }).get('1')).toStrictEqual(value)
  const buffers = cache.keyspace('typed:', { bytes: 'buffer', frozen: true })
  const files = [page, new Map([['a', Buffer.of(1)]])]
  await buffers.set('2', files)
  expect(await buffers.get('2')).toStrictEqual(files)
  expect(await buffers.get('2')).toSatisfy(Object.isFrozen)
  expect(() => cache.keyspace('typed:', { codec: compressed('json'), classes })).toThrow(
    'needs the codec "msgpack"',
  )
})

test('with stringify, a miss returns the same form as a hit', async () => {
  const rows = cache.keyspace('row:', { codec: compressed('stringify'), ttl: '1h' })
  expect(await rows.getOrSet('1', () => ({ ...page, at: new Date(0) }))).toEqual({
    ...page,
    at: '1970-01-01T00:00:00.000Z',
  })
})

test('a codec of the application can be inside it or around it', async () => {
  const base = compressed()
  const around: Codec = { ...base, decode: (bytes) => [base.decode(bytes)] }
  for (const codec of [around, compressed(around)]) {
    const own = cache.keyspace('own:', { codec })
    await own.set('1', page)
    expect(await own.get('1')).toEqual([page])
  }
})

test('the limit of a value applies before compression, and that of a transaction after it', async () => {
  await expect(cache.set('zeros', new Uint8Array(17 * 2 ** 20))).rejects.toMatchObject({
    code: 'VALUE_TOO_LARGE',
  })
  await cache.transact([{ op: 'set', key: 'zeros', value: new Uint8Array(2 ** 21) }])
  expect((await cache.get<Uint8Array>('zeros'))?.length).toBe(2 ** 21)
})
