// A client that writes more than its node can take keeps the excess to itself (rule 54).
import type { Network } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { type WindowedWrite, WriteWindow } from '../../src/calls/write-window.ts'
import { connect } from '../../src/index.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'
import { createScripted, ending, refused } from '../support/scripted.ts'

const VALUE = new Uint8Array(50_000)
const WRITES_PER_SECOND = 40

/** Connects to a node that reads `WRITES_PER_SECOND` values a second, in the order in which they were sent. */
async function connectToSlowNode() {
  const cluster = await createFakeCluster({ nodes: 1, shards: 1 })
  const { time, runtime } = cluster
  const counts = { sent: 0, served: 0, unknown: 0, 'not-done': 0 }
  let freeAt = 0
  const dial: Network['dial'] = (address, handlers) => {
    const inner = runtime.network.dial(address, handlers)
    const send = (bytes: Uint8Array): void => {
      const now = runtime.clock.monotonicMs()
      const values = Math.floor(bytes.length / VALUE.length)
      counts.sent += values
      freeAt = Math.max(freeAt, now) + (1_000 * values) / WRITES_PER_SECOND
      time.timers.after(freeAt - now, () => inner.send(bytes))
    }
    return { remote: inner.remote, bufferedBytes: 0, close: () => inner.close(), send }
  }
  const network = { ...runtime.network, dial }
  const cache = await time.until(connect(cluster.addresses, { runtime: { ...runtime, network } }))
  const offer = async (seconds: number): Promise<void> => {
    for (let step = 0; step < seconds * WRITES_PER_SECOND; step += 1) {
      for (const key of ['a', 'b', 'c'])
        void ending(cache.set(key, VALUE)).then((end) => (counts['ok' in end ? 'served' : end.outcome] += 1))
      await time.run(1_000 / WRITES_PER_SECOND)
    }
  }
  return { counts, offer }
}

test('at three times the load, a node gets each write once, and in time to answer it', async () => {
  const { counts, offer } = await connectToSlowNode()
  await offer(10)
  Object.assign(counts, { sent: 0, served: 0, unknown: 0 })
  await offer(5)
  expect(counts.served).toBeGreaterThan(0.9 * 5 * WRITES_PER_SECOND)
  expect(counts.sent).toBeLessThan(1.1 * counts.served)
  expect(counts.unknown).toBe(0)
})

test('a lone burst that needs most of its timeout is served to its end, in order', async () => {
  const { cluster, cache, names } = await createScripted({ latencyMs: 100, timeout: 1_400 })
  const written = await cluster.time.until(
    Promise.all(Array.from({ length: 400 }, () => cache.set('key', VALUE))),
  )
  const versions = written.map(({ version }) => version)
  expect(versions).toEqual(versions.toSorted((left, right) => left - right))
  expect(names()).toHaveLength(400)
})

test('a waiting write ends as not done at its timeout or abort, and frees its place', async () => {
  const { cluster, cache } = await createScripted({ latencyMs: 100 })
  const controller = new AbortController()
  const earlier = Array.from({ length: 100 }, () => cache.set('key', VALUE))
  const ends = [{ timeout: 150 }, { signal: controller.signal }].map((options) =>
    ending(cache.set('unsent', 1, options)),
  )
  const message = cache.set('unsent', 1, { timeout: 150 }).catch(String)
  const later = cache.set('key', 1)
  await cluster.time.run(10)
  controller.abort()
  await cluster.time.until(Promise.all([...earlier, later]))
  expect(await Promise.all(ends)).toEqual([
    { code: 'TIMEOUT', outcome: 'not-done' },
    { code: 'ABORTED', outcome: 'not-done' },
  ])
  expect(await message).toContain("waited for this client's earlier writes")
  expect(await cluster.time.until(cache.get('unsent'))).toBeUndefined()
})

test('a late write of a burst does not undo a newer delete', async () => {
  const { cluster, cache } = await createScripted({ latencyMs: 100, timeout: 1_400 })
  const burst = Array.from({ length: 450 }, () => cache.set('key', VALUE))
  await cluster.time.run(700)
  await cluster.time.until(Promise.all([...burst, cache.del('key')]))
  expect(await cluster.time.until(cache.has('key'))).toBe(false)
})

test('a late write is never sent after a newer one', () => {
  interface Write extends WindowedWrite<Write> {
    readonly name: string
  }
  const sent: Write[] = []
  const window = new WriteWindow<Write>(1, {
    now: 100,
    assignSequence: () => true,
    admitted: (write) => sent.push(write),
  })
  const writes = Object.entries({ expired: 100, late: 110, newer: 190 }).map(([name, deadlineAt]): Write => ({
    name,
    deadlineAt,
    timeoutMs: 100,
    length: 2 ** 22,
    needsRoom: true,
    batch: null,
    window: null,
    queueEntry: null,
  }))
  sent.push(...writes.filter((write) => window.admits(write)))
  for (const write of sent) window.release(write)
  expect(sent.map(({ name }) => name)).toEqual(['expired', 'newer'])
})

test('a write that has waited long for a session is sent, although another has timed out', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time, runtime } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 2_000 }))
  cluster.script = () => refused('NO_LEADER')
  const first = ending(cache.set('key', 1))
  await time.run(400)
  const second = ending(cache.set('key', 2))
  await time.until(first)
  cluster.script = () => 'serve'
  expect(await time.until(second)).toHaveProperty('ok')
})

test('a timeout during the wait for a session does not drop a write that then waits for room', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time, runtime } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 2_000 }))
  cluster.script = () => refused('NO_LEADER')
  const first = ending(cache.set('key', 1))
  await time.run(400)
  const later = Array.from({ length: 6 }, () => ending(cache.set('key', new Uint8Array(1_000_000))))
  await time.until(first)
  cluster.script = () => 'serve'
  for (const end of await time.until(Promise.all(later))) expect(end).toHaveProperty('ok')
})

test('a large value waits for its turn behind earlier writes', async () => {
  const { cluster, cache } = await createScripted({ latencyMs: 100 })
  const earlier = Array.from({ length: 100 }, () => cache.set('key', VALUE))
  const large = ending(cache.set('key', new Uint8Array(2 ** 21), { timeout: 150 }))
  await cluster.time.until(Promise.all(earlier))
  expect(await large).toEqual({ code: 'TIMEOUT', outcome: 'not-done' })
})

test('a delete passes the writes that a full shard refuses, which still end with their reason', async () => {
  const { cluster, cache } = await createScripted({ latencyMs: 50 })
  cluster.script = (request) =>
    request.type === 'write' &&
    request.section.kind === 'commands' &&
    request.section.commands.some(({ op }) => op === 'set')
      ? { ...refused('OVERLOADED'), reason: 'protected_entries' }
      : 'serve'
  const pin = () =>
    Array.from({ length: 90 }, () => ending(cache.set('key', VALUE, { evict: false, timeout: 700 })))
  const [before, deleted, after] = [pin(), ending(cache.del('warm up', { timeout: 600 })), pin()]
  expect(await cluster.time.until(deleted)).toHaveProperty('ok')
  for (const end of await cluster.time.until(Promise.all([...before, ...after])))
    expect([
      { code: 'OVERLOADED', outcome: 'not-done' },
      { code: 'TIMEOUT', outcome: 'unknown' },
    ]).toContainEqual(end)
})

test('several writes that time out while a session is missing make no other write late', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time, runtime } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 2_000 }))
  cluster.script = () => refused('NO_LEADER')
  const first = ['a', 'b'].map((key) => ending(cache.set(key, 1, { timeout: 1_999.5 })))
  await time.run(400)
  const second = ending(cache.set('key', 2))
  await time.until(Promise.all(first))
  cluster.script = () => 'serve'
  expect(await time.until(second)).toHaveProperty('ok')
})

test('writes whose session has expired stay ahead of the newer writes that wait', async () => {
  const { cluster, cache } = await createScripted({ latencyMs: 5 })
  for (const { sessions } of cluster.groups.values()) sessions.clear()
  const written = await cluster.time.until(
    Promise.all(Array.from({ length: 100 }, () => cache.set('key', VALUE))),
  )
  const versions = written.map(({ version }) => version)
  expect(versions).toEqual(versions.toSorted((one, other) => one - other))
})
