// A read comes after its client's earlier writes of the key, and a write after the reads that were sent, at a bounded cost.
import { expect, test } from 'vitest'
import type { ReceivedRequest } from '../support/fake-cluster.ts'
import { createScripted, ending, refused, type Scripted } from '../support/scripted.ts'

const LATENCY_MS = 15
const ROUND_TRIP_MS = 2 * LATENCY_MS

async function elapsedMs({ cluster: { time } }: Scripted, work: Promise<unknown>): Promise<number> {
  const startedAt = time.nowMs
  await time.until(work)
  return time.nowMs - startedAt
}

/** Makes the node refuse the next request of this type once. */
function refuseNext({ cluster }: Scripted, type: ReceivedRequest['type']): void {
  cluster.script = (request) => {
    if (request.type !== type) return 'serve'
    cluster.script = () => 'serve'
    return refused('OVERLOADED')
  }
}

const reads: Record<string, (cache: Scripted['cache']) => Promise<unknown>> = {
  get: (cache) => cache.get('k:a'),
  'a lease read': (cache) => cache.get('k:a', { consistency: 'lease' }),
  getMany: async (cache) => (await cache.getMany(['k:a'])).get('k:a'),
  getOrSet: (cache) => cache.getOrSet('k:a', () => 'loaded'),
  update: async (cache) => (await cache.update('k:a', () => undefined)).value,
  transaction: (cache) => cache.transaction((tx) => tx.get('k:a')),
  scan: async (cache) => (await Array.fromAsync(cache.scan('k:')))[0]?.value,
}

test.each(Object.entries(reads))('%s sees an earlier set that has to be sent again', async (_name, read) => {
  for (const options of [{}, { tags: ['a'] }]) {
    const scripted = await createScripted({ latencyMs: LATENCY_MS })
    const { cache, cluster } = scripted
    await cluster.time.until(cache.set('k:a', 'old'))
    // A transaction and an update cannot read a tagged entry.
    if ('tags' in options && (read === reads['transaction'] || read === reads['update'])) continue
    refuseNext(scripted, 'write')
    const [, value] = await cluster.time.until(Promise.all([cache.set('k:a', 'new', options), read(cache)]))
    expect(value).toBe('new')
  }
})

test('a del does not pass an earlier read that has to be sent again', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const { cache, cluster } = scripted
  await cluster.time.until(cache.set('key', 'code'))
  refuseNext(scripted, 'read')
  expect(await cluster.time.until(Promise.all([cache.get('key'), cache.del('key')]))).toEqual(['code', true])
})

test.each<[string, (cache: Scripted['cache']) => Promise<unknown>]>([
  ['a read of another key', (cache) => cache.get('other')],
  ['a stale read', (cache) => cache.get('key', { consistency: 'stale' })],
  ['a scan of another prefix', (cache) => cache.scan('other').next()],
])('%s does not wait for a write', async (_name, read) => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const { cache, cluster } = scripted
  await cluster.time.until(read(cache))
  scripted.say('silent')
  const write = ending(cache.set('key', 1, { timeout: 1_000 }))
  expect(await elapsedMs(scripted, read(cache))).toBeLessThanOrEqual(3 * ROUND_TRIP_MS)
  await cluster.time.until(write)
})

test('a read does not wait for a transact that only checks its key, nor for a write whose outcome is unknown', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const { cache, cluster } = scripted
  scripted.say('silent', 'silent')
  await cluster.time.until(ending(cache.set('{k}a', 1, { timeout: 100 })))
  const changes = [
    { op: 'check', key: '{k}a', ifAbsent: true },
    { op: 'set', key: '{k}b', value: 1 },
  ] as const
  const write = ending(cache.transact(changes, { timeout: 1_000 }))
  expect(await elapsedMs(scripted, cache.get('{k}a'))).toBe(ROUND_TRIP_MS)
  await cluster.time.until(write)
})

test('a read behind a write that finds no leader fails with its reason, and within its own timeout', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const { cache, cluster } = scripted
  cluster.script = () => refused('NO_LEADER')
  const write = ending(cache.set('key', 1, { timeout: 2_000 }))
  const read = ending(cache.get('key', { timeout: 500 }))
  expect(await elapsedMs(scripted, read)).toBeLessThan(500 + ROUND_TRIP_MS)
  expect(await read).toEqual({ code: 'NO_LEADER', outcome: 'not-done' })
  await cluster.time.until(write)
})

test('a write that waits for room in a full quota fails when a read waits for it', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const { cache, cluster } = scripted
  await cluster.time.until(cache.set('key', 'old'))
  cluster.script = ({ type }) =>
    type === 'write' ? { ...refused('OVERLOADED'), reason: 'protected_entries' } : 'serve'
  const writes = Promise.all([1, 2, 3].map((value) => ending(cache.set('key', value, { timeout: 30_000 }))))
  await cluster.time.run(3_000)
  expect(await cluster.time.until(cache.get('key', { timeout: 2_000 }))).toBe('old')
  expect(await writes).toEqual([1, 2, 3].map(() => ({ code: 'OVERLOADED', outcome: 'not-done' })))
})

test('a read that times out behind an overloaded write says so', async () => {
  const { cache, cluster } = await createScripted({ latencyMs: LATENCY_MS })
  cluster.script = () => refused('OVERLOADED')
  const write = ending(cache.set('key', 1, { timeout: 2_000 }))
  const read = cache.get('key', { timeout: 500 }).catch((error: unknown) => error)
  expect(await cluster.time.until(read)).toMatchObject({
    code: 'TIMEOUT',
    message: expect.stringContaining('earlier call on its key'),
  })
  await cluster.time.until(write)
})

test.each([
  ['get', (cache: Scripted['cache']) => cache.get<number>('{k}a')],
  [
    'a transaction on two busy keys',
    async (cache: Scripted['cache']) =>
      (await cache.transaction((tx) => Promise.all([tx.get<number>('{k}a'), tx.get('{k}b')])))[0],
  ],
])('with a write and %s each millisecond, no call takes more than three round trips', async (_name, read) => {
  const { cache, cluster } = await createScripted({ latencyMs: LATENCY_MS })
  const { time } = cluster
  const calls: Promise<number>[] = []
  const missed: number[] = []
  for (let at = 0; at < 1_000; at += 1) {
    const startedAt = time.nowMs
    const own = [
      cache.set('{k}a', at),
      ...(at % 40 === 0 ? [cache.set('{k}b', at)] : []),
      read(cache).then((value = -1) => value < at && missed.push(at)),
    ]
    calls.push(Promise.all(own).then(() => time.nowMs - startedAt))
    await time.run(1)
  }
  expect(Math.max(...(await time.until(Promise.all(calls))))).toBeLessThanOrEqual(3 * ROUND_TRIP_MS + 3)
  expect(missed).toEqual([])
})
