import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { lockSettings } from '../../src/api/lock.ts'
import { relaxedReadOf } from '../../src/api/read-options.ts'
import { type Cache, type Duration, durationMs } from '../../src/index.ts'
import { createScripted, ending } from '../support/scripted.ts'

test('a duration string is rounded up to whole milliseconds, without floating-point error', async () => {
  const units = [
    ['ms', 1],
    ['s', 1e3],
    ['m', 6e4],
    ['h', 36e5],
    ['d', 864e5],
  ] as const
  await fc.assert(
    fc.property(fc.nat(1e7), fc.constantFrom(...units), (count, [unit, unitMs]) => {
      expect(durationMs(`${count / 1e4}${unit}`, 'ttl')).toBe(Math.ceil((count * unitMs) / 1e4))
    }),
  )
  expect(durationMs('1.1h', 'ttl')).toBe(3_960_000)
})

test.each(['60', '', '5M', '-1s', '1h30m', '10 minutes', null, {}])(
  'the duration %j is refused with the name of the option',
  (wrong) => {
    expect(() => durationMs(wrong as Duration, 'lease')).toThrow(/^lease must be .* such as "250ms"/)
  },
)

test.each<[string, (cache: Cache) => Promise<unknown>]>([
  ['set', (cache) => cache.set('key', 1, { ttl: '10m' })],
  ['set with a fraction', (cache) => cache.set('key', 1, { ttl: 599_999.2 })],
  ['incr', (cache) => cache.incr('key', 1, { ttl: '600s' })],
  ['update', (cache) => cache.update('key', () => 1, { ttl: '10m', timeout: '1s' })],
  ['touch', (cache) => cache.set('key', 1).then(() => cache.touch('key', '10m'))],
  ['a keyspace', (cache) => cache.keyspace('k', { ttl: '10m' }).set('ey', 1)],
  [
    'getOrSet',
    (cache) => cache.getOrSet('key', () => 1, { ttl: '1m', staleWhileRevalidate: '9m', lease: '1s' }),
  ],
])('%s accepts a duration, and stores the entry for ten minutes', async (_, write) => {
  const { cluster, cache, events } = await createScripted()
  await cluster.time.until(write(cache))
  const writtenAt = events.at(-1)?.position?.t ?? Number.NaN
  await cluster.time.until(cache.get('key'))
  expect(events.at(-1)?.result).toMatchObject({ expiresAt: writtenAt + 600_000 })
  await cluster.time.until(cache.close({ timeout: '1s' }))
})

test('locks and stale reads accept duration strings', () => {
  expect(lockSettings({ ttl: '30s', timeout: '0s' }, () => '')).toMatchObject({ ttl: 30_000, timeout: 0 })
  expect(lockSettings({ ttl: 1_000.5 }, () => '')).toMatchObject({ ttl: 1_001, timeout: Infinity })
  expect(relaxedReadOf({ maxAge: '2s' }, 'stale')).toEqual({ consistency: 'stale', maxAge: 2_000 })
})

test('a duration string has the same valid range as a number of milliseconds', async () => {
  const { cache } = await createScripted()
  const calls = [
    cache.set('key', 1, { ttl: '0s' }),
    cache.set('key', 1, { ttl: '4000d' }),
    cache.get('key', { timeout: '61s' }),
    cache.lock('key', { ttl: '2d' }),
    cache.admin.settled({ timeout: '0s' }),
  ]
  for (const end of await Promise.all(calls.map(ending)))
    expect(end).toEqual({ code: 'ARGUMENT_INVALID', outcome: 'not-done' })
})
