// How a client finds the successor of a leader that has fallen silent, and what it leaves alone while a leader is only slow.
import type { RawClient } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type Cache, connect } from '../../src/index.ts'
import { type FakeCluster, must } from '../support/fake-cluster.ts'
import { createScripted, ending, refused } from '../support/scripted.ts'

/** A call ends this soon after the election, or after its own start if that is later. */
const PROMISED_MS = 500
const [N1, N2, N3] = ['n1:7400', 'n2:7400', 'n3:7400']

/** Holds all frames from and to these nodes, and closes nothing. */
function freeze({ hub }: FakeCluster, ...names: string[]): void {
  hub.partition((from, to) => names.includes(from) || names.includes(to))
}

function elect({ groups }: FakeCluster, leader: string | null): void {
  for (const group of groups.values()) group.leader = leader
}

async function timeOf({ time }: FakeCluster, operation: Promise<unknown>): Promise<number> {
  const since = time.nowMs
  await time.until(operation)
  return time.nowMs - since
}

/** Returns the requests that the nodes beside the first leader have received. */
const askedOthers = ({ received }: FakeCluster): FakeCluster['received'] =>
  received.filter(({ node }) => node !== 'n1')

const operations: Record<string, (cache: Cache, key: string) => Promise<unknown>> = {
  get: (cache, key) => cache.get(key),
  lease: (cache, key) => cache.get(key, { consistency: 'lease' }),
  incr: (cache, key) => cache.incr(key),
  getMany: (cache, key) => cache.getMany([`${key}a`, `${key}b`, `${key}c`]),
  scan: async (cache) => {
    const keys = []
    for await (const { key } of cache.scan('warm')) keys.push(key)
    return keys
  },
}

it('every call ends within half a second of the election or of its start, whatever its timeout, and no write is executed twice', async () => {
  const start = fc.record({
    atMs: fc.integer({ min: 0, max: 1_500 }),
    name: fc.constantFrom('get', 'lease', 'incr', 'getMany'),
  })
  const cases = fc.record({
    timeout: fc.constantFrom(5_000, 30_000, 60_000),
    shards: fc.integer({ min: 1, max: 4 }),
    nodes: fc.constantFrom(3, 5),
    electionMs: fc.integer({ min: 250, max: 4_000 }),
    // Before the election, the followers name the silent leader or none.
    namesNone: fc.boolean(),
    starts: fc.array(start, { minLength: 1, maxLength: 6 }),
  })
  await fc.assert(
    fc.property(cases, async ({ electionMs, namesNone, starts, ...options }) => {
      const { cluster, cache } = await createScripted(options)
      const { time, groups } = cluster
      await time.run(1_000)
      const frozenAt = time.nowMs
      freeze(cluster, 'n1')
      if (namesNone) elect(cluster, null)
      time.timers.after(electionMs, () => {
        for (const group of groups.values()) group.leader = group.group % 2 === 0 ? N2 : N3
      })
      const waits = starts.map(async ({ atMs, name }, index) => {
        await new Promise<void>((resolve) => void time.timers.after(atMs, resolve))
        await must(operations[name])(cache, `k${index}`)
        return time.nowMs - frozenAt - Math.max(atMs, electionMs)
      })
      expect(Math.max(...(await time.until(Promise.all(waits))))).toBeLessThan(PROMISED_MS)
      const executed = [...groups.values()].flatMap((group) => group.executed)
      expect(executed).toHaveLength(1 + starts.filter(({ name }) => name === 'incr').length)
    }),
    { numRuns: 30 },
  )
})

it.each(Object.keys(operations))('%s finds the new leader with a timeout of 30 s', async (name) => {
  const { cluster, cache } = await createScripted({ timeout: 30_000 })
  freeze(cluster, 'n1')
  elect(cluster, N3)
  expect(await timeOf(cluster, must(operations[name])(cache, 'k'))).toBeLessThan(PROMISED_MS)
})

it('a client that knows only the silent node opens its first session at the new leader', async () => {
  const { cluster } = await createScripted()
  const cache = await cluster.time.until(connect([N1], { runtime: cluster.runtime, timeout: 30_000 }))
  await cluster.time.until(cache.get('k'))
  freeze(cluster, 'n1')
  elect(cluster, N3)
  expect(await timeOf(cluster, cache.set('k', 1))).toBeLessThan(PROMISED_MS)
})

it('a call does not wait for the handshake with a silent node that a follower has named', async () => {
  const { cluster } = await createScripted()
  freeze(cluster, 'n1')
  const cache = await cluster.time.until(connect([N2], { runtime: cluster.runtime, timeout: 30_000 }))
  cluster.time.timers.after(300, () => elect(cluster, N3))
  expect(await timeOf(cluster, cache.get('k'))).toBeLessThan(300 + PROMISED_MS)
})

it('a call whose node sent keepalives before it fell silent finds the new leader too', async () => {
  const { cluster, cache } = await createScripted({ timeout: 30_000 })
  cluster.script = (_, { name }) => (name === 'n1' ? 'silent' : 'serve')
  const read = cache.get('k')
  await cluster.time.run(100)
  cluster.send(cluster.node(0), { type: 'replies', mapEpoch: cluster.map.epoch, replies: [] })
  await cluster.time.run(300)
  elect(cluster, N2)
  expect(await timeOf(cluster, read)).toBeLessThan(PROMISED_MS)
})

it('a follower that keeps naming the silent leader does not hide the new one', async () => {
  for (const [lagging, leader] of [
    ['n2', N3],
    ['n3', N2],
  ] as const) {
    const { cluster, cache } = await createScripted({ timeout: 30_000 })
    freeze(cluster, 'n1')
    cluster.script = (_, { name }) => (name === lagging ? refused('NOT_LEADER', N1) : 'serve')
    cluster.time.timers.after(400, () => elect(cluster, leader))
    expect(await timeOf(cluster, cache.set('k', 1))).toBeLessThan(400 + PROMISED_MS)
  }
})

it('a write is not sent again because followers name a former leader', async () => {
  const { cluster, cache, commands } = await createScripted({ timeout: 30_000 })
  freeze(cluster, 'n1')
  cluster.script = (_, { name }) => (name === 'n1' ? 'serve' : refused('NOT_LEADER', name === 'n2' ? N3 : N2))
  const write = cache.set('k', 1)
  await cluster.time.run(3_000)
  cluster.hub.partition(null)
  await cluster.time.until(write)
  expect(commands().map(({ node }) => node)).toEqual(['n1'])
  // Two nodes that name each other must not keep the client asking as fast as they answer.
  expect(askedOthers(cluster).length).toBeLessThan(60)
})

it('a write that the silent leader has executed keeps its name, and its outcome stays open until it is answered', async () => {
  const { cluster, cache, say, names } = await createScripted({ timeout: 30_000 })
  say('apply')
  const counted = cache.incr('n')
  await cluster.time.run(50)
  elect(cluster, N2)
  expect(await cluster.time.until(counted, PROMISED_MS)).toBe(1)
  expect(names()).toEqual([names()[0], names()[0]])

  say('apply')
  const lost = ending(cache.incr('n', 1, { timeout: 1_500 }))
  await cluster.time.run(50)
  elect(cluster, N3)
  cluster.script = (request) =>
    request.type === 'write' && request.section.kind === 'commands' ? refused('DISK_FULL') : 'serve'
  expect(await cluster.time.until(lost)).toMatchObject({ outcome: 'unknown' })
})

it('the late answer of a former leader that wakes up still ends the call, and no link was closed', async () => {
  const { cluster, cache, commands } = await createScripted({ timeout: 30_000 })
  const reconnects: unknown[] = []
  cache.on('reconnecting', (event) => reconnects.push(event))
  const write = cache.set('k', 1)
  // The node executes the write, and its answer is held.
  cluster.hub.partition((from) => from === 'n1')
  await cluster.time.run(50)
  cluster.script = (request) =>
    request.type === 'write' && request.section.kind === 'commands' ? 'silent' : 'serve'
  elect(cluster, N2)
  await cluster.time.run(PROMISED_MS)
  expect(commands().map(({ node }) => node)).toEqual(['n1', 'n2'])
  cluster.hub.partition(null)
  await cluster.time.until(write, 10)
  expect(reconnects).toEqual([])
})

it('an answer about the leader is ignored if the silent node has spoken since the question', async () => {
  const { cluster, cache, commands } = await createScripted({ timeout: 30_000 })
  cluster.script = (_, { name }) => (name === 'n1' ? 'silent' : 'serve')
  elect(cluster, N2)
  void ending(cache.set('k', 1))
  cluster.hub.partition((from) => from === 'n2')
  await cluster.time.run(800)
  // The leadership has returned when the delayed answer of n2 arrives.
  elect(cluster, N1)
  cluster.send(cluster.node(0), { type: 'replies', mapEpoch: cluster.map.epoch, replies: [] })
  await cluster.time.run(5)
  cluster.hub.partition(null)
  await cluster.time.run(100)
  expect(commands().map(({ node }) => node)).toEqual(['n1'])
})

it('a slow leader gets every request once, and a thousand waiting calls cause a few questions a second', async () => {
  const { cluster, cache } = await createScripted({ timeout: 30_000 })
  const reconnects: unknown[] = []
  cache.on('reconnecting', (event) => reconnects.push(event))
  freeze(cluster, 'n1')
  const writes = Promise.all(Array.from({ length: 1_000 }, (_, n) => cache.set(`k${n}`, n)))
  await cluster.time.run(4_000)
  cluster.hub.partition(null)
  await cluster.time.until(writes)
  const asked = askedOthers(cluster)
  expect(asked.length).toBeGreaterThan(0)
  expect(asked.length).toBeLessThan(4 * 8)
  expect(
    asked.filter(({ request }) => request.type !== 'write' || request.section.kind !== 'openSession'),
  ).toEqual([])
  expect([cluster.received.length - asked.length, cluster.group(1).sessions.size, reconnects]).toEqual([
    1,
    1,
    [],
  ])
  await cluster.time.run(5_000)
  expect(askedOthers(cluster)).toEqual(asked)
})

it('a node that has not answered a question gets no second one', async () => {
  const { cluster, cache } = await createScripted({ timeout: 30_000 })
  cluster.script = () => 'silent'
  void ending(cache.get('k'))
  await cluster.time.run(3_000)
  expect(
    askedOthers(cluster)
      .map(({ node }) => node)
      .toSorted(),
  ).toEqual(['n2', 'n3'])
})

it('a long stall does not delay the search at the next silence', async () => {
  const { cluster, cache } = await createScripted({ timeout: 30_000 })
  freeze(cluster, 'n1')
  cluster.time.timers.after(5_000, () => cluster.hub.partition(null))
  await cluster.time.until(cache.get('k'))
  freeze(cluster, 'n1')
  elect(cluster, N2)
  expect(await timeOf(cluster, cache.get('k'))).toBeLessThan(PROMISED_MS)
})

it('slow handshakes in the past do not delay the search when the client dials a silent node again', async () => {
  const { cluster, cache } = await createScripted()
  const { hub, time } = cluster
  hub.setFault((from) => [from === 'n3' ? 900 : 1])
  await time.until(cache.status())
  hub.setFault(null)
  freeze(cluster, 'n1')
  // The first attempt times out, and then a follower names the silent node.
  time.timers.after(1_800, () => elect(cluster, N2))
  expect(await timeOf(cluster, cache.get('k'))).toBeLessThan(1_800 + PROMISED_MS)
})

it('a link that becomes slower than the attempts of a call stays open', async () => {
  const { cluster, cache } = await createScripted()
  const reconnects: unknown[] = []
  cache.on('reconnecting', (event) => reconnects.push(event))
  await cluster.time.run(10)
  cluster.hub.setFault(() => [300])
  expect(await cluster.time.until(cache.get('warm up', { timeout: 1_650 }))).toBe(0)
  expect(reconnects).toEqual([])
})

it('a probe reads a key that the waiting call may read, and shortens a long one', async () => {
  const { cluster } = await createScripted()
  cluster.script = (_, { name }) => (name === 'n1' ? 'silent' : 'serve')
  const keys = new Set<string>()
  for (const start of [(one: Cache) => one.scan('app:').next(), (one: Cache) => one.get('a'.repeat(2_000))]) {
    const one = await cluster.time.until(connect([N1], { runtime: cluster.runtime, timeout: 3_000 }))
    void ending(start(one))
    // The call itself may first go to a follower.
    await cluster.time.run(50)
    cluster.received.length = 0
    await cluster.time.run(800)
    await cluster.time.until(one.close())
    for (const { request } of askedOthers(cluster))
      if (request.type === 'read') keys.add(Buffer.from(must(request.keys[0])).toString())
  }
  expect([...keys]).toEqual(['app:', 'a'.repeat(1_024)])
})

it('a stale read leaves a silent leader too', async () => {
  const { cluster, cache } = await createScripted({ timeout: 30_000 })
  elect(cluster, N2)
  await cluster.time.until(cache.get('k'))
  freeze(cluster, 'n2')
  elect(cluster, N3)
  const read = cache.get('k', { consistency: 'stale' })
  expect(await timeOf(cluster, read)).toSatisfy((ms: number) => ms > 100 && ms < PROMISED_MS)
})

it('a program that may block causes no question while its node sends keepalives', async () => {
  const { cluster } = await createScripted()
  const port = await cluster.time.until(connect([N1], { runtime: cluster.runtime, timeout: 30_000 }))
  await cluster.time.until(port.get('k'))
  cluster.received.length = 0
  const [leader] = cluster.nodes
  cluster.intercept = (_, connection) => must(leader).connections.has(connection)
  const program = { key: Uint8Array.of(1), body: Uint8Array.of(1), isReadOnly: true, mayBlock: true }
  void ending((port as Cache & RawClient).runProgram(program))
  for (let beats = 0; beats < 5; beats += 1) {
    await cluster.time.run(400)
    cluster.send(must(leader), { type: 'replies', mapEpoch: cluster.map.epoch, replies: [] })
  }
  expect(cluster.received).toEqual([])
  await cluster.time.run(600)
  expect(askedOthers(cluster)).not.toEqual([])
})

it('a stale read is not repeated because its follower is slow', async () => {
  const { cluster, cache } = await createScripted({ timeout: 30_000 })
  cluster.script = (_, { name }) => (name === 'n1' ? 'serve' : 'silent')
  void ending(cache.get('k', { consistency: 'stale' }))
  await cluster.time.run(3_000)
  expect(cluster.received.map(({ node }) => node)).toEqual(['n2'])
})

it.each([1, 35, 300])(
  'with %i ms each way, a client asks no other node about a leader that answers',
  async (latencyMs) => {
    const { cluster, cache } = await createScripted({ latencyMs, timeout: 30_000 })
    const random = createSeededRandom(1)
    for (let round = 0; round < 30; round += 1) {
      await cluster.time.until(round % 2 === 0 ? cache.get('k') : cache.set('k', round))
      await cluster.time.run(1_000 * random.next())
    }
    expect([cluster.received.length, askedOthers(cluster)]).toEqual([30, []])
  },
)

it.each([false, true])(
  'the link to a replaced leader is closed if it stays silent, so that admin requests do not wait there (keepalive: %s)',
  async (hasKeepalive) => {
    const { cluster, cache } = await createScripted({ timeout: 30_000 })
    const closed: string[] = []
    cache.on('reconnecting', ({ address }) => closed.push(address))
    const silent = new Set(cluster.node(0).connections)
    cluster.intercept = (_, connection) => silent.has(connection)
    const read = cache.get('k')
    await cluster.time.run(100)
    if (hasKeepalive)
      cluster.send(cluster.node(0), { type: 'replies', mapEpoch: cluster.map.epoch, replies: [] })
    elect(cluster, N2)
    await cluster.time.until(read)
    await cluster.time.run(1_500)
    expect(closed).toEqual([])
    await cluster.time.run(2_500)
    expect(closed).toEqual([N1])
  },
)
