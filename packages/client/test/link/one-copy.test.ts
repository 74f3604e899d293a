// A connection carries at most one unanswered copy of a call (rule 56), and a silent connection is replaced without being closed.
import { type ClientRequest, decodeClientFrame, encodeServerFrame } from '@quorate/protocol'
import type { ConnectionHandlers, Network } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { connect, isWriteRefused } from '../../src/index.ts'
import { createFakeCluster, must } from '../support/fake-cluster.ts'
import { createScripted, ending } from '../support/scripted.ts'

interface Wire {
  readonly address: string
  readonly handlers: ConnectionHandlers
  readonly requests: ClientRequest[]
  /** The frames that have not reached the node; null while frames pass. */
  held: Uint8Array[] | null
  isClosed: boolean
  lockRequests: number
  readonly release: () => void
}

/** Connects a client whose single connections can be held up. `n1` leads. */
async function open({ timeout = 5_000, nodes = 3, latencyMs = 1 } = {}) {
  const cluster = await createFakeCluster({ shards: 1, nodes, latencyMs })
  const { time, runtime } = cluster
  const wires: Wire[] = []
  const dial: Network['dial'] = (address, handlers) => {
    const inner = runtime.network.dial(address, handlers)
    const release = (): void => {
      for (const bytes of wire.held ?? []) inner.send(bytes)
      wire.held = null
    }
    const wire: Wire = {
      address,
      handlers,
      requests: [],
      held: null,
      isClosed: false,
      lockRequests: 0,
      release,
    }
    wires.push(wire)
    const send = (bytes: Uint8Array): void => {
      const sent = decodeClientFrame(bytes)
      if (sent.type === 'requests') wire.requests.push(...sent.requests)
      if (sent.type === 'locks') wire.lockRequests += sent.requests.length
      if (wire.held !== null) wire.held.push(bytes)
      else inner.send(bytes)
    }
    const close = (): void => {
      wire.isClosed = true
      inner.close()
    }
    return { remote: address, bufferedBytes: 0, send, close }
  }
  const network = { ...runtime.network, dial }
  const cache = await time.until(connect(cluster.addresses, { runtime: { ...runtime, network }, timeout }))
  await time.until(cache.set('warm up', 0, { timeout: 5_000 }))
  await time.run(1_000)
  for (const { requests } of wires) requests.length = 0
  const toLeader = (): Wire[] => wires.filter(({ address }) => address === 'n1:7400')
  const first = must(toLeader().at(-1))
  const keepalive = encodeServerFrame({ type: 'replies', mapEpoch: cluster.map.epoch, replies: [] })
  const every200Ms = (forMs: number, act: () => void): void => {
    for (let ms = 200; ms <= forMs; ms += 200) time.timers.after(ms, act)
  }
  const sendKeepalives = (forMs: number): void => every200Ms(forMs, () => first.handlers.frame(keepalive))
  return { cluster, time, cache, wires, first, toLeader, every200Ms, sendKeepalives }
}

it('no connection carries a call twice, whichever connections are held up for however long', async () => {
  const step = fc.record({
    afterMs: fc.nat(2_000),
    act: fc.constantFrom('get', 'stale', 'incr', 'hold', 'hold all', 'release'),
    timeout: fc.constantFrom(300, 1_000, 5_000, 20_000),
  })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 12 }), async (steps) => {
      const { time, cache, wires, toLeader } = await open()
      const calls: Promise<unknown>[] = []
      for (const [index, { afterMs, act, timeout }] of steps.entries()) {
        await time.run(afterMs)
        // Only lease and stale reads are counted, because the client's own probes are plain reads.
        const consistency = act === 'get' ? 'lease' : 'stale'
        if (act === 'incr') calls.push(ending(cache.incr(`key-${index}-`, 1, { timeout })))
        else if (act === 'release') for (const wire of wires) wire.release()
        else if (act === 'hold') must(toLeader().at(-1)).held ??= []
        else if (act === 'hold all') for (const wire of wires) wire.held ??= []
        else calls.push(ending(cache.get(`key-${index}-`, { consistency, timeout })))
        await time.run(1)
        for (const wire of wires) expectNoCopies(wire)
      }
      await time.until(Promise.all(calls))
      for (const wire of wires) expectNoCopies(wire)
      await time.until(cache.close())
      await time.run(10)
      expect(wires.filter(({ isClosed }) => !isClosed)).toEqual([])
    }),
    { numRuns: 60 },
  )
})

/** The held frames are the unanswered ones. */
function expectNoCopies({ held }: Wire): void {
  const requests = (held ?? [])
    .map(decodeClientFrame)
    .flatMap((one) => (one.type === 'requests' ? one.requests : []))
  const keys = requests.flatMap((one) => {
    const bytes =
      one.type === 'write' ? one.section : one.how === undefined ? [] : Buffer.concat(one.section.keys)
    return (
      Buffer.from(bytes)
        .toString('latin1')
        .match(/key-\d+-/g) ?? []
    )
  })
  expect(keys).toEqual([...new Set(keys)])
}

it('a write to a busy leader is sent once, to no follower, and on no new connection', async () => {
  const { cluster, time, cache, first, toLeader, sendKeepalives } = await open({ timeout: 1_000 })
  cluster.received.length = 0
  first.held = []
  sendKeepalives(900)
  time.timers.after(900, first.release)
  expect(await time.until(cache.incr('n'))).toBe(1)
  const commands = cluster.received.filter(({ request }) => request.section?.kind === 'commands')
  expect([commands.length, toLeader().at(-1)]).toEqual([1, first])
})

it('a write at a running node whose replica is stuck finds the new leader', async () => {
  const { cluster, time, cache, first, sendKeepalives } = await open()
  first.held = []
  sendKeepalives(5_000)
  time.timers.after(1_000, () => (cluster.group(1).leader = 'n2:7400'))
  expect(await time.until(cache.incr('n'))).toBe(1)
})

it.each([{ latencyMs: 1 }, { latencyMs: 40 }, { timeout: 700 }])(
  'the first write on a dead connection succeeds within a timeout of 1 s (%o)',
  async (options) => {
    const { time, cache, first } = await open({ timeout: 1_000, ...options })
    first.held = []
    expect(await time.until(cache.incr('n'))).toBe(1)
    expect(first.isClosed).toBe(true)
  },
)

it('a dead connection is replaced after three seconds, however long the timeouts are', async () => {
  const { time, cache, first } = await open({ timeout: 60_000 })
  first.held = []
  expect(await time.until(cache.incr('n'), 3_100)).toBe(1)
})

it('the calls of a dead connection keep their order on the new one', async () => {
  const { time, cache, first } = await open({ latencyMs: 20 })
  first.held = []
  const writes = []
  for (let step = 0; step < 100; step += 1) {
    writes.push(cache.incr('n'))
    await time.run(20)
  }
  expect(await time.until(Promise.all(writes))).toEqual(writes.map((_, at) => at + 1))
})

it('a replaced connection stays open, and its answer still ends the call', async () => {
  const { cluster, time, cache, first, toLeader } = await open({ nodes: 1 })
  first.held = []
  cluster.script = () => 'silent'
  const write = cache.incr('n')
  await time.run(2_000)
  expect([toLeader().at(-1) === first, first.isClosed]).toEqual([false, false])
  cluster.script = () => 'serve'
  first.release()
  expect(await time.until(write, 10)).toBe(1)
  expect(first.isClosed).toBe(true)
})

it('a node that speaks during the second dial keeps its connection, and gets the calls that were held back', async () => {
  const { cluster, time, cache, first, toLeader } = await open({ nodes: 1, timeout: 1_500 })
  const events: unknown[] = []
  cache.on('reconnecting', (event) => events.push(event))
  const dials = toLeader().length
  cluster.hub.partition(() => true)
  const writes = [cache.incr('n')]
  await time.run(700)
  writes.push(cache.incr('n'))
  await time.run(100)
  expect(first.requests).toHaveLength(1)
  cluster.hub.partition(null)
  expect(await time.until(Promise.all(writes))).toEqual([1, 2])
  expect(
    toLeader()
      .slice(dials - 1)
      .map(({ isClosed }) => isClosed),
  ).toEqual([false, true])
  expect([first.requests.length, events]).toEqual([2, []])
})

it('a link that receives parts of a frame is alive, also if a watch hears of no progress', async () => {
  const { time, cache, first, toLeader, every200Ms } = await open()
  first.held = []
  void ending(cache.watch({ prefix: 'a' }).next())
  void ending(cache.get('warm up'))
  every200Ms(4_500, () => first.handlers.receiving?.())
  await time.run(4_500)
  expect([toLeader().at(-1), first.isClosed]).toEqual([first, false])
})

it('a dead connection with only a watch is replaced after three seconds, and the watch leaves it', async () => {
  const { time, cache, first, toLeader, sendKeepalives } = await open({ nodes: 1 })
  const held: Uint8Array[] = (first.held = [])
  void ending(cache.watch({ prefix: 'a' }).next())
  sendKeepalives(200)
  await time.run(3_100)
  expect(toLeader().at(-1)).toBe(first)
  await time.run(300)
  expect(toLeader().at(-1)).not.toBe(first)
  expect(held.map((bytes) => decodeClientFrame(bytes).type).join(' ')).toMatch(/^(watch unwatch ?)+$/)
})

it('a later call does not prolong the silence after which a watch leaves its connection', async () => {
  const { time, cache, first, sendKeepalives } = await open({
    nodes: 1,
    timeout: 30_000,
  })
  const held: Uint8Array[] = (first.held = [])
  void ending(cache.watch({ prefix: 'a' }).next())
  sendKeepalives(200)
  await time.run(3_000)
  void ending(cache.get('key'))
  await time.run(500)
  expect(held.map((bytes) => decodeClientFrame(bytes).type)).toContain('unwatch')
})

it('writes that wait for room behind a slow upload are no outage', async () => {
  const { time, cache, first, sendKeepalives } = await open({ nodes: 1, timeout: 60_000 })
  const events: string[] = []
  cache.on('away', () => events.push('away'))
  first.held = []
  sendKeepalives(10_000)
  time.timers.after(10_000, first.release)
  await time.until(Promise.all(Array.from({ length: 8 }, () => cache.set('page', new Uint8Array(900_000)))))
  expect(events).toEqual([])
})

it('the waiter of a lock follows a leader that another call has found', async () => {
  const { cluster, time, cache, wires, first } = await open()
  void ending(cache.lock('job', { timeout: 60_000 }))
  await time.run(10)
  cluster.group(1).leader = 'n2:7400'
  await time.until(cache.get('key'))
  await time.run(50)
  expect(wires.filter(({ lockRequests }) => lockRequests > 0).map(({ address }) => address)).toEqual([
    first.address,
    'n2:7400',
  ])
})

it('a lock request with little time replaces a dead connection within a second', async () => {
  const { time, cache, first } = await open({ nodes: 1, timeout: 1_500 })
  first.held = []
  void ending(cache.lock('job'))
  await time.run(1_000)
  expect(first.isClosed).toBe(true)
})

it('the waiter of a lock pings its node, and so notices a dead connection', async () => {
  const { time, cache, first } = await open({ nodes: 1 })
  const held: Uint8Array[] = (first.held = [])
  void ending(cache.lock('job', { timeout: 60_000 }))
  await time.run(10)
  const [request] = held.map(decodeClientFrame).flatMap((one) => (one.type === 'locks' ? one.requests : []))
  const answers = [{ type: 'queued', number: must(request).number, place: 1 } as const]
  first.handlers.frame(encodeServerFrame({ type: 'locks', answers }))
  await time.run(4_100)
  expect(first.isClosed).toBe(true)
})

it('silence during a large upload leads to a second connection', async () => {
  const { time, cache, first, toLeader } = await open({ nodes: 1, timeout: 9_000 })
  const before = toLeader().length
  first.held = []
  time.timers.after(5_000, first.release)
  await time.until(cache.set('page', new Uint8Array(1_000_000)))
  expect(toLeader().length).toBe(before + 1)
})

it.each([
  ['busy', true],
  ['silent', false],
])('a write that times out in the window of a %s shard counts as refused: %s', async (state, isRefused) => {
  const { cluster, cache } = await createScripted({ latencyMs: 100 })
  if (state === 'silent') cluster.script = () => 'silent'
  await cluster.time.run(10)
  for (let count = 0; count < 400; count += 1) void ending(cache.set('key', new Uint8Array(50_000)))
  const error = await cluster.time.until(cache.set('unsent', 1, { timeout: 300 }).catch((thrown) => thrown))
  expect([error.code, error.outcome, isWriteRefused(error)]).toEqual(['TIMEOUT', 'not-done', isRefused])
})
