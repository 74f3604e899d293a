// The near cache answers stale reads that allow for its age, and no other reads.
import { expect, test } from 'vitest'
import { type OperationEvent, connect } from '../../src/index.ts'
import { createScripted, ending, type Scripted } from '../support/scripted.ts'

/** The age that replicas of the fake cluster report, ms. */
const REPORTED_AGE_MS = 40

async function near(nearCacheBytes = 1_000_000): Promise<Scripted & { readonly received: () => number }> {
  const made = await createScripted({ nearCacheBytes, codec: 'raw' })
  const { cluster, cache } = made
  await cluster.time.until(cache.set('key', Uint8Array.of(1)))
  cluster.received.length = 0
  return { ...made, received: () => cluster.received.filter(({ request }) => request.type === 'read').length }
}

const within = (maxAge: number) => ({ consistency: 'stale', maxAge }) as const

test('the near cache answers a stale read while its copy is within maxAge, and reports the age', async () => {
  const { cluster, cache, received } = await near()
  const { time } = cluster
  const startedAt = time.nowMs
  await time.until(cache.get('key', within(500)))
  await time.until(cache.set('key', Uint8Array.of(2)))
  const events: OperationEvent[] = []
  const observer = (event: OperationEvent): void => void events.push(event)
  const entry = await time.until(cache.getEntry('key', { ...within(500), observer }))
  const age = time.nowMs - startedAt + REPORTED_AGE_MS
  expect(entry).toMatchObject({ value: Uint8Array.of(1), age })
  expect(events).toMatchObject([{ op: 'get', outcome: 'ok', attempts: 0, age }])
  expect(received()).toBe(1)

  await time.run(500 - age + 1)
  expect(await time.until(cache.get('key', within(500)))).toEqual(Uint8Array.of(2))
  expect(received()).toBe(2)
})

test('linearizable reads, lease reads and stale reads without maxAge do not use the copy from a stale read', async () => {
  const { cluster, cache, received } = await near()
  const { time } = cluster
  await time.until(cache.get('key', within(60_000)))
  await time.until(cache.set('key', Uint8Array.of(2)))
  for (const options of [{}, { consistency: 'lease' }, { consistency: 'stale' }] as const)
    expect(await time.until(cache.get('key', options))).toEqual(Uint8Array.of(2))
  expect(received()).toBe(4)
})

test('the near cache caches a miss too, and changing a returned value affects no other reader', async () => {
  const { cluster, cache, received } = await near()
  const { time } = cluster
  for (let read = 0; read < 3; read += 1) {
    expect(await time.until(cache.get('nobody', within(60_000)))).toBeUndefined()
    const value = await time.until(cache.get<Uint8Array>('key', within(60_000)))
    expect(value).toEqual(Uint8Array.of(1))
    value?.fill(9)
  }
  expect(received()).toBe(2)
})

test('the near cache stays within its byte limit by evicting the least recently used entries', async () => {
  const { cluster, cache, received } = await near(3 * 1_024)
  const { time } = cluster
  const value = new Uint8Array(500)
  for (const key of ['a', 'b', 'c', 'd']) await time.until(cache.set(key, value))
  for (const key of ['a', 'b', 'a', 'c', 'd', 'a']) await time.until(cache.get(key, within(60_000)))
  expect(received()).toBe(4)
  await time.until(cache.get('b', within(60_000)))
  expect(received()).toBe(5)
})

test('the near cache is off when nearCacheBytes is 0, and an invalid size is refused', async () => {
  const { cluster, cache, received } = await near(0)
  const { time } = cluster
  for (let read = 0; read < 3; read += 1) await time.until(cache.get('key', within(60_000)))
  expect(received()).toBe(3)
  for (const nearCacheBytes of [-1, 0.5, Number.NaN])
    expect(
      await time.until(ending(connect(cluster.addresses, { runtime: cluster.runtime, nearCacheBytes }))),
    ).toEqual({ code: 'ARGUMENT_INVALID', outcome: 'not-done' })
})
