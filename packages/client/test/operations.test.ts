import { getEventListeners } from 'node:events'
import { resultsByKey } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { type OperationEvent, QuorateError, connect } from '../src/index.ts'
import { createFakeCluster } from './support/fake-cluster.ts'
import { ending } from './support/scripted.ts'

test('set, get, getEntry, del and incr store, read, delete and count values', async () => {
  const cluster = await createFakeCluster()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  expect(await time.until(cache.get('user:1'))).toBeUndefined()
  const { version } = await time.until(cache.set('user:1', { name: 'Ada' }))
  expect(await time.until(cache.get('user:1'))).toEqual({ name: 'Ada' })
  expect(await time.until(cache.getEntry('user:1'))).toEqual({
    value: { name: 'Ada' },
    expiresAt: undefined,
    version,
  })
  expect(await time.until(cache.del('user:1'))).toBe(true)
  expect(await time.until(cache.del('user:1'))).toBe(false)
  await time.until(cache.set('hits', 5))
  expect(await time.until(cache.incr('hits'))).toBe(6)
  expect(await time.until(cache.incr('hits', -10))).toBe(-4)
  expect(await time.until(cache.incr('misses', 3))).toBe(3)
  await time.until(cache.close())
})

test('set with a ttl, touch and persist change the deadline, and touch and persist report a missing key', async () => {
  const cluster = await createFakeCluster()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  const expiresAt = async () => (await time.until(cache.getEntry('key')))?.expiresAt
  const first = await time.until(cache.set('key', 'v', { ttl: 60_000 }))
  const until = (await expiresAt()) ?? 0
  expect(until).toBeGreaterThan(cluster.logTime())
  expect(until).toBeLessThanOrEqual(cluster.logTime() + 60_000)
  await time.run(10_000)
  const { ttl = 0 } = (await time.until(cache.getEntry('key'))) ?? {}
  expect(cluster.logTime() + ttl - until).toBeGreaterThanOrEqual(0)
  expect(cluster.logTime() + ttl - until).toBeLessThan(10)
  expect(await time.until(cache.touch('key', 90_000))).toBe(true)
  expect(await expiresAt()).toBeGreaterThan(until)
  const lost = await time.until(cache.touch('key', 5, { ifVersion: first.version }))
  expect(lost).toMatchObject({ applied: false, value: 'v' })
  const won = await time.until(cache.persist('key', { ifVersion: lost.version }))
  expect(won).toEqual({ applied: true, version: lost.version + 1 })
  expect(await time.until(cache.getEntry('key'))).not.toHaveProperty('ttl')
  expect(await expiresAt()).toBeUndefined()
  expect(await time.until(cache.touch('none', 5))).toBe(false)
  expect(await time.until(cache.persist('none'))).toBe(false)
  await time.until(cache.setMany([['key', 1]], { ttl: 5_000 }))
  expect(await expiresAt()).toBeGreaterThan(0)
  await time.until(cache.set('key', 2))
  expect(await expiresAt()).toBeUndefined()
  await time.until(cache.close())
})

test('an invalid ttl is refused before anything is sent', async () => {
  const cluster = await createFakeCluster()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  const wrong = { code: 'ARGUMENT_INVALID', outcome: 'not-done' }
  for (const ttl of [0, -1, 0.5, Number.NaN, Infinity, 315_576_000_001, '60' as unknown as number]) {
    await expect(time.until(cache.set('key', 1, { ttl }))).rejects.toMatchObject(wrong)
    await expect(time.until(cache.touch('key', ttl))).rejects.toMatchObject(wrong)
    await expect(time.until(cache.setMany([['key', 1]], { ttl }))).rejects.toMatchObject(wrong)
  }
  expect(await time.until(cache.get('key'))).toBeUndefined()
  await time.until(cache.close())
})

test('a failed conditional write returns the current entry, and a successful write returns the new version', async () => {
  const cluster = await createFakeCluster()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  const first = await time.until(cache.set('key', 'one', { ifAbsent: true }))
  expect(first).toEqual({ applied: true, version: expect.any(Number) })
  const lost = await time.until(cache.set('key', 'two', { ifAbsent: true }))
  expect(lost).toEqual({ applied: false, version: first.version, value: 'one' })
  expect(await time.until(cache.set('other', 1, { ifPresent: true }))).toEqual({
    applied: false,
    version: 0,
    value: undefined,
  })
  const won = await time.until(cache.set('key', 'two', { ifVersion: first.version }))
  expect(won.applied && won.version > first.version).toBe(true)
  expect(await time.until(cache.del('key', { ifVersion: first.version }))).toEqual({
    applied: false,
    version: won.version,
    value: 'two',
  })
  expect(await time.until(cache.del('key', { ifVersion: won.version }))).toEqual({
    applied: true,
    version: won.version + 1,
  })
  await time.until(cache.close())
})

test('ifVersion: undefined is refused, so nothing is written, deleted or touched', async () => {
  const cluster = await createFakeCluster()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  const seen = await time.until(cache.getEntry('key'))
  await time.until(cache.set('key', 'of somebody else'))
  // JavaScript allows this, and so does TypeScript without `exactOptionalPropertyTypes`.
  const ifSeen = { ifVersion: seen?.version } as { ifVersion: number }
  const users = cache.keyspace<string>('k')
  for (const write of [
    () => cache.set('key', 'mine', ifSeen),
    () => users.set('ey', 'mine', ifSeen),
    () => cache.del('key', ifSeen),
    () => cache.touch('key', 5, ifSeen),
    () => cache.persist('key', ifSeen),
  ])
    expect(await time.until(ending(write()))).toEqual({ code: 'ARGUMENT_INVALID', outcome: 'not-done' })
  expect(await time.until(cache.get('key'))).toBe('of somebody else')
})

test('set with ifAbsent: false writes unconditionally, and returns applied: true', async () => {
  const cluster = await createFakeCluster()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  const ifAbsent = Boolean(0)
  await time.until(cache.set('key', 1))
  const written = await time.until(cache.set('key', 2, { ifAbsent }))
  expect(written).toEqual({ applied: true, version: expect.any(Number) })
  expect(await time.until(cache.get('key'))).toBe(2)
})

test('incr of a non-integer value, or beyond the safe range, fails as not-done', async () => {
  const cluster = await createFakeCluster()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  await time.until(cache.set('text', 'five'))
  await expect(time.until(cache.incr('text'))).rejects.toMatchObject({
    code: 'NOT_A_NUMBER',
    outcome: 'not-done',
  })
  await time.until(cache.set('full', Number.MAX_SAFE_INTEGER))
  await expect(time.until(cache.incr('full'))).rejects.toMatchObject({
    code: 'OVERFLOW',
    outcome: 'not-done',
  })
  await time.until(cache.close())
})

test('getMany returns only the hits, and setMany returns a result for each key', async () => {
  const cluster = await createFakeCluster()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  const results = await time.until(
    resultsByKey(
      cache.setMany(
        new Map<string, unknown>([
          ['a', 1],
          ['b', () => 1],
          ['c', [2]],
        ]),
      ),
    ),
  )
  expect(results.get('a')).toEqual({ applied: true, version: expect.any(Number) })
  expect(results.get('b')).toBeInstanceOf(QuorateError)
  expect(results.get('b')).toMatchObject({ code: 'VALUE_INVALID', outcome: 'not-done' })
  const hits = await time.until(cache.getMany(['a', 'b', 'c', 'a']))
  expect([...hits]).toEqual([
    ['a', 1],
    ['c', [2]],
  ])
  await time.until(cache.close())
})

test('the operations of one event-loop turn go to a node in one frame, grouped by shard', async () => {
  const cluster = await createFakeCluster({ shards: 2 })
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  await time.until(Promise.all(Array.from({ length: 100 }, (_, index) => cache.set(`warm${index}`, index))))
  cluster.received.length = 0
  await time.until(Promise.all(Array.from({ length: 1500 }, (_, index) => cache.get(`key${index}`))))
  expect(cluster.received).toHaveLength(2)
  expect(new Set(cluster.received.map(({ at }) => at)).size).toBe(1)
  await time.until(cache.close())
})

test('close ends the client’s sessions at the shards, and later operations fail with CLOSED', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  await time.until(cache.set('key', 1))
  expect(cluster.group(1).sessions.size).toBe(1)
  await time.until(cache.close())
  await cache.close()
  expect(cluster.group(1).sessions.size).toBe(0)
  await expect(cache.get('key')).rejects.toMatchObject({ code: 'CLOSED', outcome: 'not-done' })
  await time.run(10)
  expect(cluster.node(0).connections.size).toBe(0)
  expect(time.armed()).toBe(0)
})

test('status asks every node, and reports an error for a node that does not answer', async () => {
  const cluster = await createFakeCluster()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  cluster.hub.disconnect('n2')
  const reports = await time.until(cache.status())
  expect(reports.map(({ name, status, error }) => [name, status?.['state'], error?.code])).toEqual([
    ['n1', 'serving', undefined],
    ['n2', undefined, 'CANNOT_CONNECT'],
    ['n3', 'serving', undefined],
  ])
  await time.until(cache.close())
})

test('reads that a node could not answer together are retried in separate requests', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  await time.until(cache.get('warm up'))
  const received: number[] = []
  cluster.script = (request) => {
    if (request.type !== 'read') return 'serve'
    received.push(request.keys.length)
    if (request.keys.length === 1) return 'serve'
    return { type: 'refused', code: 'OVERLOADED', reason: 'read_too_large', leader: null }
  }
  // With this many keys some of the retries leave together again.
  const keys = Array.from({ length: 200 }, (_, index) => `key ${index}`)
  expect(await time.until(cache.getMany(keys))).toEqual(new Map())
  expect(received).toEqual([200, ...keys.map(() => 1)])
  await time.until(cache.close())
})

test.each([
  ['read_too_large', true],
  ['node_requests', false],
  ['fair_share', false],
] as const)(
  'reads that were refused with the reason %s are retried separately: %s',
  async (reason, isApart) => {
    const cluster = await createFakeCluster({ shards: 1 })
    const { time, runtime } = cluster
    const cache = await time.until(connect(cluster.addresses, { runtime }))
    await time.until(cache.get('warm up'))
    let requests = 0
    cluster.script = (request, node) => {
      if (request.type !== 'read' || ++requests > 1) return 'serve'
      const reply = {
        type: 'refused',
        requestId: request.requestId,
        code: 'OVERLOADED',
        reason,
        leader: node.address,
      } as const
      cluster.send(node, { type: 'replies', mapEpoch: cluster.map.epoch, replies: [reply] })
      return 'silent'
    }
    const keys = Array.from({ length: 1_000 }, (_, index) => `key ${index}`)
    expect(await time.until(cache.getMany(keys))).toEqual(new Map())
    expect(requests > keys.length / 10).toBe(isApart)
    await time.until(cache.close())
  },
)

test('redirects from followers to an overloaded leader do not hide the leader’s reason in the error', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time, runtime } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime }))
  await time.until(cache.get('warm up'))
  let leader: string | null = null
  cluster.script = (request, node) => {
    if (request.type !== 'read') return 'serve'
    if (leader !== null) return { type: 'refused', code: 'NOT_LEADER', leader }
    leader = node.address
    const reply = {
      type: 'refused',
      requestId: request.requestId,
      code: 'OVERLOADED',
      reason: 'fair_share',
      leader: null,
    } as const
    cluster.send(node, { type: 'replies', mapEpoch: cluster.map.epoch, replies: [reply] })
    return 'silent'
  }
  await expect(time.until(cache.get('key', { timeout: 500 }))).rejects.toThrow('(fair_share)')
  await time.until(cache.close())
})

test('large values of one event-loop turn are split over separate requests and frames', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime, codec: 'raw' }))
  const value = new Uint8Array(700_000).fill(7)
  const keys = Array.from({ length: 8 }, (_, index) => `key ${index}`)
  const results = await time.until(cache.setMany(keys.map((key) => [key, value] as const)))
  expect([...results.values()].filter((result) => result instanceof QuorateError)).toEqual([])
  // `toEqual` would take seconds for so many bytes.
  for (const key of keys)
    expect(Buffer.from((await time.until(cache.get<Uint8Array>(key))) ?? []).equals(value)).toBe(true)
  await time.until(cache.close())
})

test('aborting an operation does not affect the other operations in the same request', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  await time.until(cache.set('warm up', 1))
  const before = cluster.received.length
  const abort = new AbortController()
  const attempts: number[] = []
  const observer = (event: OperationEvent): void => void attempts.push(event.attempts)
  const first = ending(cache.set('a', 1, { signal: abort.signal }))
  const second = cache.set('b', 2, { observer })
  while (cluster.received.length === before) await time.run(0.5)
  abort.abort()
  expect(await time.until(first)).toEqual({ code: 'ABORTED', outcome: 'unknown' })
  await time.until(second)
  expect(attempts).toEqual([1])
  await time.until(cache.close())
})

test('an operation removes its abort listener when it ends', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  const { signal } = new AbortController()
  const answered = cache.set('a', 1, { signal })
  expect(getEventListeners(signal, 'abort')).toHaveLength(1)
  await time.until(answered)
  expect(getEventListeners(signal, 'abort')).toEqual([])
  cluster.script = () => 'silent'
  const failed = ending(cache.set('a', 1, { signal, timeout: 50 }))
  expect(getEventListeners(signal, 'abort')).toHaveLength(1)
  expect(await time.until(failed)).toEqual({ code: 'TIMEOUT', outcome: 'unknown' })
  expect(getEventListeners(signal, 'abort')).toEqual([])
  await time.until(cache.close())
})

test('the hint for an unknown outcome says that the write may still apply up to 500 ms after the deadline', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  await time.until(cache.set('a', 1))
  cluster.script = () => 'silent'
  const error: unknown = await time.until(
    cache.set('a', 2, { timeout: 50 }).catch((reason: unknown) => reason),
  )
  expect(error).toMatchObject({
    outcome: 'unknown',
    hint: expect.stringContaining('up to 500 ms after the deadline') as unknown,
  })
  await time.until(cache.close())
})

test('an operation keeps its own key even if its codec or option getters start other operations', async () => {
  const cluster = await createFakeCluster()
  const { time } = cluster
  const inner: Promise<unknown>[] = []
  const interfere = (): void => void inner.push(cache.set('another', 1))
  const codec = {
    encode: (value: unknown) => {
      interfere()
      return value as Uint8Array
    },
    decode: (bytes: Uint8Array) => bytes,
  }
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime, codec }))
  const options = {
    get ttl() {
      interfere()
      return 60_000
    },
    get timeout() {
      interfere()
      return 2_000
    },
    get signal() {
      interfere()
      return undefined
    },
  }
  const value = Uint8Array.of(1, 2, 3)
  await time.until(cache.set('mine', value, options as object))
  await time.until(Promise.all(inner))
  expect(inner.length).toBeGreaterThan(3)
  expect(await time.until(cache.get('mine'))).toEqual(value)
  await time.until(cache.close())
})
