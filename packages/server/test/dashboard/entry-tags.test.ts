// The key browser's view of tags, on a real node in memory.
import { tagStatePrefix } from '@quorate/protocol'
import { createTestCache } from '@quorate/testing'
import { expect, onTestFinished, test } from 'vitest'
import { type EntryClient, listEntries, openEntry } from '../../src/dashboard/entries.ts'

const call = { timeout: 30_000, signal: new AbortController().signal }

test('the key browser tells invalidated entries from valid ones, and writes no tag state', async () => {
  const cache = await createTestCache({ timeout: call.timeout })
  onTestFinished(() => cache.close())
  const shop = cache.keyspace('k:shop:', { tagScope: 'k:shop:' })
  await cache.set('k:plain', 1)
  for (const tag of ['valid', 'hard', 'soft'])
    await cache.getOrSet(`k:${tag}`, () => 1, { tags: [tag], ttl: '1h', staleWhileRevalidate: '1h' })
  await cache.set('k:large', 'x'.repeat(2 ** 20 + 1), { tags: ['hard'] })
  for (const tag of ['hard', 'own']) await shop.set(tag, 1, { tags: [tag] })
  await cache.keyspace('k:', { tagScope: 'elsewhere' }).set('foreign', 1, { tags: ['valid'] })
  await cache.invalidate('hard')
  await cache.invalidate('soft', { stale: true })
  await shop.invalidate('own')

  const client = cache as unknown as EntryClient
  const stateOf = () =>
    listEntries(client, call, { database: null, pattern: tagStatePrefix(''), cursor: null })
  const before = (await stateOf()).rows.map(({ name }) => name)
  const { rows } = await listEntries(client, call, { database: 0, pattern: 'k:', cursor: null })
  expect(Object.fromEntries(rows.map(({ name, tagStatus }) => [name, tagStatus]))).toStrictEqual({
    'k:plain': undefined,
    'k:valid': 'valid',
    'k:hard': 'invalidated',
    'k:soft': 'stale',
    'k:large': 'invalidated',
    'k:shop:hard': 'valid',
    'k:shop:own': 'invalidated',
    'k:foreign': 'unchecked',
  })
  expect(await openEntry(client, call, Buffer.from('k:large'), '0', {})).toMatchObject({
    tags: ['hard'],
    tagStatus: 'invalidated',
  })
  expect(before).not.toEqual([])
  expect((await stateOf()).rows.map(({ name }) => name)).toEqual(before)
})

test('the key browser shows the time to live without the stale window, and marks an entry in that window', async () => {
  const cache = await createTestCache({ timeout: call.timeout })
  onTestFinished(() => cache.close())
  const open = (key: string) => openEntry(cache as unknown as EntryClient, call, Buffer.from(key), '0', {})
  const options = { ttl: '1h', staleIfError: '1d' } as const
  await cache.getOrSet('plain', () => 1, options)
  await cache.getOrSet('tagged', () => 1, { ...options, tags: ['tag'] })
  const leftMs: unknown = expect.toSatisfy((ms: number) => ms <= 3_600_000)
  expect(await open('plain')).toMatchObject({ type: 'number', tags: [], leftMs })
  expect(await open('plain')).not.toHaveProperty('tagStatus')
  expect(await open('tagged')).toMatchObject({ tags: ['tag'], tagStatus: 'valid', leftMs })
  await cache.advanceTime('1h')
  for (const key of ['plain', 'tagged']) expect(await open(key)).toMatchObject({ tagStatus: 'expired' })
})
