// When operations fail without an attempt, as nobody answers, and when they are tried again.
import { slotOf } from '@quorate/protocol'
import { expect, test } from 'vitest'
import type { Cache } from '../../src/index.ts'
import type { FakeCluster } from '../support/fake-cluster.ts'
import { start, stop } from '../support/outage.ts'
import { createScripted, ending, refused } from '../support/scripted.ts'

const away = { code: 'CANNOT_CONNECT', outcome: 'not-done' }

/** Returns how long an operation takes, ms, and how it ends. */
async function timed(cluster: FakeCluster, run: () => Promise<unknown>): Promise<readonly [number, unknown]> {
  const begun = cluster.time.nowMs
  const end = await cluster.time.until(ending(run()))
  return [cluster.time.nowMs - begun, end]
}

/** A moment to hurry the probe, and a step of the alarms. */
const FAST_MS = 16

/** Keys of different shards. */
const keys = Array.from({ length: 20 }, (_, at) => `key ${at}`)

const everything = (cache: Cache): readonly (() => Promise<unknown>)[] => [
  ...keys.flatMap((key) => [() => cache.get(key), () => cache.set(key, 1)]),
  () => cache.get('key', { consistency: 'stale' }),
  () => cache.incr('n', 1, { ttl: 5 }),
  () => cache.transact([{ op: 'del', key: 'key' }]),
  () => cache.update('key', () => 1),
  () => cache.scan().next(),
]

test('after an outage as long as the timeout, every operation fails within milliseconds without being sent', async () => {
  const { cluster, cache, events } = await createScripted({ shards: 4 })
  stop(cluster)
  const [firstMs, first] = await timed(cluster, () => cache.get('key'))
  expect(first).toEqual(away)
  expect(firstMs).toBeGreaterThan(4_999)
  events.length = 0
  await cluster.time.run(1_000)
  for (const run of everything(cache)) {
    const [ms, end] = await timed(cluster, run)
    expect(end).toEqual(away)
    expect(ms).toBeLessThanOrEqual(FAST_MS)
  }
  expect(events.every(({ attempts }) => attempts === 0)).toBe(true)
  const error: unknown = await cluster.time.until(cache.get('key').catch((reason: unknown) => reason))
  expect(error).toMatchObject({
    message: expect.stringContaining('the shard has been unavailable for 6 s') as unknown,
  })
  await cluster.time.until(cache.close())
  await cluster.time.run(100)
  expect(cluster.time.armed()).toBe(0)
})

test('operations that are already waiting fail as soon as the outage has lasted as long as the timeout', async () => {
  const { cluster, cache } = await createScripted({ shards: 4 })
  stop(cluster)
  const begun = cluster.time.nowMs
  const waiting = [cache.get('key')]
  for (let second = 1; second < 5; second += 1) {
    await cluster.time.run(1_000)
    for (const key of keys)
      waiting.push(
        cache.get(key),
        cache.set(key, 1).then(() => undefined),
      )
  }
  const ends = await cluster.time.until(Promise.all(waiting.map(ending)))
  expect(ends).toEqual(waiting.map(() => away))
  expect(cluster.time.nowMs - begun).toBeLessThan(6_000)
})

test('operations succeed again when the nodes return, and the next outage is timed from its own start', async () => {
  const { cluster, cache } = await createScripted({ shards: 4 })
  for (let outage = 0; outage < 2; outage += 1) {
    stop(cluster)
    expect((await timed(cluster, () => cache.get('key')))[0]).toBeGreaterThan(4_999)
    // Nobody asks for a minute, and still the client knows how it is.
    await cluster.time.run(60_000)
    expect((await timed(cluster, () => cache.get('key')))[0]).toBeLessThanOrEqual(FAST_MS)
    start(cluster)
    await cluster.time.run(2_500)
    for (const key of keys) expect((await timed(cluster, () => cache.set(key, 1)))[1]).toHaveProperty('ok')
  }
})

test('an operation with a longer timeout waits through an outage while other operations fail fast', async () => {
  const { cluster, cache } = await createScripted()
  stop(cluster)
  await timed(cluster, () => cache.get('key'))
  const longRunning = cache.set('key', 'kept', { timeout: 60_000 })
  await cluster.time.run(20_000)
  expect((await timed(cluster, () => cache.get('key')))[0]).toBeLessThanOrEqual(FAST_MS)
  start(cluster)
  await cluster.time.until(longRunning)
  expect(await cluster.time.until(cache.get('key'))).toBe('kept')
})

test('elections, a single dead node and short timeouts do not count as an outage', async () => {
  const { cluster, cache } = await createScripted({ shards: 4 })
  const [dead] = cluster.nodes
  cluster.greet = (node) => (node === dead ? 'down' : 'welcome')
  for (const connection of dead?.connections ?? []) connection.close()
  for (let round = 0; round < 20; round += 1) {
    for (const group of cluster.groups.values()) group.leader = null
    const electing = keys.map((key) => ending(cache.get(key, { timeout: 100 })))
    const longRunning = keys.map((key) => cache.set(key, round))
    await cluster.time.run(400)
    for (const group of cluster.groups.values()) group.leader = cluster.node(1 + (round % 2)).address
    await cluster.time.until(Promise.all([...electing, ...longRunning]))
    const [ms, end] = await timed(cluster, () => cache.get(keys[round] ?? ''))
    expect(end).toEqual({ ok: round })
    expect(ms).toBeLessThan(200)
  }
})

test('operations on a shard without a majority fail fast, while the other shards are still served', async () => {
  const { cluster, cache } = await createScripted({ shards: 2 })
  const leaderless = (group: number): boolean => group === 1
  cluster.script = ({ group }) => (leaderless(group) ? refused('NO_LEADER') : 'serve')
  const groupOf = new Map(keys.map((key) => [key, cluster.map.slots[slotOf(Buffer.from(key))]]))
  const [lost = '', lostToo = ''] = keys.filter((key) => groupOf.get(key) === 1)
  const served = keys.filter((key) => groupOf.get(key) === 2)
  const gone = { code: 'NO_LEADER', outcome: 'not-done' }
  expect((await timed(cluster, () => cache.get(lost)))[1]).toEqual(gone)
  for (const key of served) expect((await timed(cluster, () => cache.set(key, 1)))[1]).toHaveProperty('ok')
  const [ms, end] = await timed(cluster, () => cache.set(lostToo, 1))
  expect(end).toEqual(gone)
  expect(ms).toBeLessThanOrEqual(FAST_MS)
  cluster.script = () => 'serve'
  await cluster.time.run(1_000)
  expect((await timed(cluster, () => cache.set(lostToo, 1)))[1]).toHaveProperty('ok')
})

test('an application that retries in a tight loop does not keep its client from noticing the end of an outage', async () => {
  const { cluster, cache } = await createScripted()
  stop(cluster)
  await timed(cluster, () => cache.get('key'))
  let tries = 0
  const repeating = (async () => {
    for (;;) {
      tries += 1
      const end = await ending(cache.get('key'))
      if ('ok' in end) return
    }
  })()
  await cluster.time.run(1_000)
  expect(tries).toBeLessThanOrEqual(1_000 / 11)
  start(cluster)
  await cluster.time.until(repeating, 3_000)
})

test('if all nodes answer NOT_LEADER, an operation fails with NO_LEADER at its deadline, and the next fails fast', async () => {
  const { cluster, cache } = await createScripted()
  cluster.script = () => refused('NOT_LEADER')
  const failure = (): Promise<unknown> =>
    cluster.time.until(cache.get('key').catch((reason: unknown) => reason))
  const leaderless = {
    code: 'NO_LEADER',
    outcome: 'not-done',
    hint: expect.stringContaining('quorate status') as unknown,
  }
  expect(await failure()).toMatchObject(leaderless)
  expect(await failure()).toMatchObject({
    ...leaderless,
    message: expect.stringContaining('not sent') as unknown,
  })
})

test('a transaction whose read finds no leader names that cause', async () => {
  const { cluster, cache } = await createScripted()
  cluster.script = () => refused('NO_LEADER')
  const call = cache.transaction((tx) => tx.get('key'), { timeout: 900 })
  expect(await ending(cluster.time.until(call))).toMatchObject({ code: 'NO_LEADER', outcome: 'not-done' })
  await cluster.time.until(cache.close())
})
