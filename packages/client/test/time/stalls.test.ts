// A process that computed for long, or was stopped, must not take its own silence for that of the nodes.
import { IS_ABORTED, type RawClient } from '@quorate/protocol'
import type { Connection, Network } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { connect, type ConnectOptions } from '../../src/index.ts'
import { createFakeCluster, type FakeCluster } from '../support/fake-cluster.ts'
import { ending, open } from '../support/scripted.ts'
import { createStalling } from '../support/stalling.ts'

test('answers that arrive while the event loop is blocked are delivered, even after the timeout', async () => {
  const { cluster, runtime, stall } = await createStalling()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 1_000 }))
  await time.until(cache.set('key', 1))
  const calls = [
    cache.get('other'),
    cache.set('key', 5, { ifPresent: true }),
    cache.incr('key'),
    cache.get('key'),
  ]
  // All calls but the last leave, and then the program computes for longer than their timeout.
  await time.run(0)
  await stall(6_000)
  const [value, set, sum, last] = await time.until(Promise.all(calls))
  expect([value, sum, last]).toEqual([undefined, 6, 6])
  expect(set).toMatchObject({ applied: true })
})

test('a write that waits for an earlier read is not sent after a stall beyond its timeout', async () => {
  const { cluster, runtime, stall } = await createStalling()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 1_000 }))
  await time.until(cache.set('key', 1))
  const ends = Promise.all([cache.get('key'), ending(cache.set('key', 2))])
  await time.run(0)
  await stall(600_000)
  expect(await time.until(ends)).toEqual([1, { code: 'TIMEOUT', outcome: 'not-done' }])
})

test('an operation that was still unsent when the event loop blocked gets its full timeout afterwards', async () => {
  const { cluster, runtime, stall } = await createStalling(20)
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 1_000 }))
  // There is no session yet: the client opens one first.
  const first = cache.incr('count')
  await stall(6_000)
  expect(await time.until(first)).toBe(1)
  const more = Promise.all([
    cache.incr('count'),
    cache.get('count'),
    cache.update<number>('count', (n = 0) => n + 5),
  ])
  await stall(6_000)
  expect((await time.until(more))[0]).toBe(2)
})

test('a batch that is sent in parts gets its full timeout after the event loop was blocked', async () => {
  const { cluster, runtime, stall } = await createStalling()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 1_000 }))
  await time.until(cache.set('key', 1))
  const value = new Uint8Array(200_000)
  const written = cache.setMany(Array.from({ length: 20 }, (_, index) => [`key ${index}`, value] as const))
  await stall(6_000)
  const results = [...(await time.until(written)).values()]
  expect(results.filter((result) => result instanceof Error)).toEqual([])
})

test('a write that waits one turn for sockets to be read gets its full timeout if that turn is blocked', async () => {
  const { cluster, runtime, stall } = await createStalling()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 1_000 }))
  await time.until(cache.set('key', 1))
  // Nothing is read for long, as nothing is asked.
  await time.run(1_000)
  const sum = ending(cache.incr('key'))
  let hasTurned = false
  runtime.timers.endOfTurn(() => (hasTurned = true))
  await time.run(0, () => hasTurned)
  await stall(6_000)
  expect(await time.until(sum)).toEqual({ ok: 2 })
})

test('after a blocked event loop, an overdue operation waits only one more turn for a silent node', async () => {
  const { cluster, runtime, stall } = await createStalling()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 1_000 }))
  await time.until(cache.set('key', 1))
  cluster.script = () => 'silent'
  const ends = Promise.all([ending(cache.get('key')), ending(cache.incr('other'))])
  await time.run(0)
  await stall(6_000)
  const startedAt = time.nowMs
  expect(await time.until(ends)).toEqual([
    { code: 'TIMEOUT', outcome: 'not-done' },
    { code: 'TIMEOUT', outcome: 'unknown' },
  ])
  expect(time.nowMs - startedAt).toBeLessThanOrEqual(1)
})

test('connect succeeds after a blocked event loop, and still times out if there is no cluster', async () => {
  const { cluster, runtime, stall } = await createStalling(30)
  const { time } = cluster
  const connecting = connect(cluster.addresses, { runtime, timeout: 1_000 })
  await stall(7_000)
  const cache = await time.until(connecting)
  await time.until(cache.set('key', 1))
  const lost = ending(connect('nowhere:1', { runtime, timeout: 1_000 }))
  await stall(7_000)
  const startedAt = time.nowMs
  expect(await time.until(lost)).toEqual({ code: 'CANNOT_CONNECT', outcome: 'not-done' })
  expect(time.nowMs - startedAt).toBeLessThanOrEqual(1_000)
})

test('the client does not write to a connection that closed while the event loop was blocked', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time, runtime } = cluster
  const wires: { isClosed: boolean; isRead: boolean; connection: Connection }[] = []
  const network: Network = {
    ...runtime.network,
    dial: (address, handlers) => {
      const connection = runtime.network.dial(address, handlers)
      const wire = { isClosed: false, isRead: false, connection }
      wires.push(wire)
      return {
        remote: address,
        bufferedBytes: 0,
        get isEnding() {
          return wire.isRead
        },
        // A frame that is written after the other side has closed is lost.
        send: (frame) => void (wire.isClosed || connection.send(frame)),
        close: () => connection.close(),
      }
    },
  }
  const cache = await time.until(connect(cluster.addresses, { runtime: { ...runtime, network } }))
  await time.until(cache.incr('count'))
  await time.run(10_000)
  cluster.group(1).sessions.clear()
  for (const wire of wires) {
    wire.isClosed = true
    // Sockets are read between two turns.
    runtime.timers.endOfTurn(() => runtime.timers.endOfTurn(() => (wire.isRead = true)))
  }
  expect(await time.until(ending(cache.incr('count')))).toEqual({ ok: 2 })
})

test('a write that may have been applied ends as unknown if its session expires while the event loop is blocked', async () => {
  const { cluster, runtime, stall } = await createStalling()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime }))
  await time.until(cache.set('key', 1))
  cluster.script = (received) => {
    if (received.type !== 'write') return 'serve'
    cluster.script = () => 'serve'
    cluster.apply(cluster.group(1), received.section)
    cluster.group(1).sessions.clear()
    return open()
  }
  const end = ending(cache.incr('key'))
  await time.run(0)
  await stall(3_000)
  expect(await time.until(end)).toEqual({ code: 'SESSION_EXPIRED', outcome: 'unknown' })
  expect(await time.until(cache.get('key'))).toBe(2)
})

/** Longer than the bound from which on a turn of the event loop counts as a stall. */
const LONG_TURN_MS = 60

/** Returns a runtime in which every turn of the event loop takes long, as on a server under full load. */
function busy({ runtime }: FakeCluster): NonNullable<ConnectOptions['runtime']> {
  const { timers } = runtime
  return {
    ...runtime,
    timers: {
      after: (ms, run) => timers.after(ms, run),
      endOfTurn: (run) => void timers.after(LONG_TURN_MS, run),
    },
  }
}

test('operations succeed even if every turn of the event loop is long', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: busy(cluster), timeout: 1_000 }))
  expect(await time.until(ending(cache.incr('count')))).toEqual({ ok: 1 })
  const startedAt = time.nowMs
  expect(await time.until(ending(cache.get('count')))).toEqual({ ok: 1 })
  // It leaves with the turn in which it began.
  expect(time.nowMs - startedAt).toBeLessThan(2 * LONG_TURN_MS)
})

test('without a cluster, an operation times out even if new operations start in every long event-loop turn', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time } = cluster
  const runtime = busy(cluster)
  let isReachable = true
  const network: Network = {
    ...runtime.network,
    dial: (address, handlers) =>
      isReachable
        ? runtime.network.dial(address, handlers)
        : { remote: address, bufferedBytes: 0, send: () => undefined, close: () => undefined },
  }
  const cache = await time.until(
    connect(cluster.addresses, { runtime: { ...runtime, network }, timeout: 1_000 }),
  )
  isReachable = false
  for (const node of cluster.nodes) for (const connection of node.connections) connection.close()
  await time.run(10)
  const startedAt = time.nowMs
  let endedAt = Number.POSITIVE_INFINITY
  void ending(cache.get('key')).then(() => (endedAt = time.nowMs))
  for (let turn = 0; turn < 100; turn += 1) {
    void ending(cache.get('key'))
    await time.run(LONG_TURN_MS)
  }
  expect(endedAt - startedAt).toBeLessThan(1_000 + 5 * LONG_TURN_MS)
})

test('a stall during an election does not cause the event away', async () => {
  const { cluster, runtime, stall } = await createStalling()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime }))
  const events: unknown[] = []
  cache.on('away', (event) => events.push(event))
  const { leader } = cluster.group(1)
  cluster.group(1).leader = null
  const read = ending(cache.get('key'))
  await time.run(200)
  await stall(6_000)
  cluster.group(1).leader = leader
  expect(await time.until(read)).toMatchObject({ outcome: 'not-done' })
  await time.run(5_000)
  expect(events).toEqual([])
})

test.each([
  ['gets no longer deadline from a stall', 1_000, false, 'TIMEOUT'],
  ['is checked again after a stall', 60_000, true, 'ABORTED'],
])('an unsent write of the Redis port %s', async (_, timeout, isAborted, code) => {
  const { cluster, runtime, stall } = await createStalling()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout }))
  await time.until(cache.set('key', 'new'))
  await time.run(10)
  const startedAt = time.nowMs
  const end = ending(
    cache.set('key', 'old', { timeout, [IS_ABORTED]: () => isAborted && time.nowMs > startedAt }),
  )
  await stall(2_000)
  expect(await time.until(end)).toMatchObject({ code })
  await time.run(100)
  expect(await time.until(cache.get('key'))).toBe('new')
})

test('an unsent read of the Redis port gets its full timeout after a stall', async () => {
  const { cluster, runtime, stall } = await createStalling()
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 1_000 }))
  await time.until(cache.get('key'))
  await time.run(10)
  cluster.intercept = () => true
  const startedAt = time.nowMs
  const program = {
    key: Buffer.from('key'),
    body: Uint8Array.of(1),
    isReadOnly: true,
    isAborted: () => false,
  }
  const end = ending((cache as unknown as RawClient).runProgram(program))
  await stall(2_000)
  await time.until(end)
  expect(time.nowMs - startedAt).toBeGreaterThanOrEqual(3_000)
})

test.each([
  [400, { ok: 1 }],
  [600, { code: 'ABORTED', outcome: 'not-done' }],
])('a write that an election would abort waits %i ms for a handshake: %o', async (delayMs, expected) => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time, runtime } = cluster
  const connections: Connection[] = []
  let dialMs = 0
  const dial: Network['dial'] = (address, handlers) => {
    const opened = () => void runtime.timers.after(dialMs, () => handlers.opened?.())
    connections.push(runtime.network.dial(address, { ...handlers, opened }))
    return connections.at(-1)
  }
  const network = { ...runtime.network, dial }
  const cache = await time.until(connect(cluster.addresses, { runtime: { ...runtime, network } }))
  await time.until(cache.set('session', 'opened'))
  dialMs = delayMs
  for (const connection of connections.splice(0)) connection.close()
  await time.run(10)
  const { electionWaits } = cache
  const end = ending(cache.incr('count', 1, { [IS_ABORTED]: () => electionWaits.count > 0 }))
  expect(await time.until(end)).toEqual(expected)
})
