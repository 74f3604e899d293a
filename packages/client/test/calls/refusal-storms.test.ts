// An operation in trouble must not flood the nodes, harm other operations, or take effect after its deadline.
import { clientFrameTypes } from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import type { Network } from '@quorate/runtime'
import { connect } from '../../src/index.ts'
import { notAfterOf } from '../../src/time/not-after.ts'
import { createFakeCluster, must } from '../support/fake-cluster.ts'
import { tap } from '../support/network-tap.ts'
import { createScripted, ending, open, refused } from '../support/scripted.ts'

describe('a session that cannot be opened', () => {
  test('on full disks, a write that waits for a session fails like any other write, without a retry storm', async () => {
    const cluster = await createFakeCluster({ shards: 1 })
    const { time, runtime } = cluster
    const cache = await time.until(connect(cluster.addresses, { runtime }))
    cluster.script = ({ type }) => (type === 'write' ? refused('DISK_FULL') : 'serve')
    const startedAt = time.nowMs
    const ends = Array.from({ length: 3 }, (_, key) => ending(cache.set(`key${key}`, 1)))
    for (const end of ends) expect(await time.until(end)).toEqual({ code: 'DISK_FULL', outcome: 'not-done' })
    expect(time.nowMs - startedAt).toBeLessThan(100)
    expect(cluster.received.length).toBeLessThan(4)
    // The refused operations hold no names: the next one is served as soon as there is room.
    cluster.script = () => 'serve'
    expect(await time.until(cache.incr('key0'))).toBe(1)
  })

  test('a write fails without a retry storm if the node permanently refuses to open a session', async () => {
    const cluster = await createFakeCluster({ shards: 1 })
    const { time, runtime } = cluster
    const cache = await time.until(connect(cluster.addresses, { runtime }))
    cluster.script = ({ type }) => (type === 'write' ? refused('UNKNOWN_COMMAND') : 'serve')
    expect(await time.until(ending(cache.set('key', 1)))).toEqual({
      code: 'UNKNOWN_COMMAND',
      outcome: 'not-done',
    })
    expect(cluster.received.length).toBeLessThan(4)
  })
})

test.each([
  ['NOT_LEADER', 'NO_LEADER'],
  ['OVERLOADED', 'OVERLOADED'],
] as const)(
  'a write whose session is refused with %s until the deadline fails with %s',
  async (code, reported) => {
    const cluster = await createFakeCluster({ shards: 1 })
    const { time, runtime } = cluster
    const cache = await time.until(connect(cluster.addresses, { runtime }))
    cluster.script = ({ type }) => (type === 'write' ? refused(code) : 'serve')
    for (const timeout of [300, 5_000, 20_000])
      expect(await time.until(ending(cache.set('key', 1, { timeout })))).toEqual({
        code: reported,
        outcome: 'not-done',
      })
  },
)

test('a write that its leader refuses as OVERLOADED is retried only at that leader, with growing pauses', async () => {
  const scripted = await createScripted()
  const { cluster, cache } = scripted
  const { time } = cluster
  await time.until(cache.set('key', 1))
  const [leader] = scripted.commands().map(({ node }) => node)
  const before = scripted.commands().length
  cluster.script = ({ type }, { address }) => (type === 'write' ? refused('OVERLOADED', address) : 'serve')
  expect(await time.until(ending(cache.set('key', 2, { timeout: 10_000 })))).toEqual({
    code: 'OVERLOADED',
    outcome: 'not-done',
  })
  const received = scripted.commands().slice(before)
  expect(new Set(received.map(({ node }) => node))).toEqual(new Set([leader]))
  // The first three pauses take 0.14 to 0.7 s together, each other one 0.16 to 0.8 s.
  expect(received.length).toBeGreaterThan(12)
  expect(received.length).toBeLessThan(67)
})

test('a client redials rarely while the cluster is down, and recovers within a second of its return', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time, runtime } = cluster
  const observed = tap(runtime.network)
  const own = { ...runtime, network: observed.network }
  const cache = await time.until(connect(cluster.addresses, { runtime: own }))
  await time.until(cache.set('key', 1))
  for (const { name } of cluster.nodes) cluster.hub.disconnect(name)
  const before = observed.dials()
  await time.until(ending(cache.set('key', 2, { timeout: 10_000 })))
  expect(observed.dials() - before).toBeLessThan(80)
  for (const node of cluster.nodes) await cluster.listen(node)
  const startedAt = time.nowMs
  await time.until(cache.set('key', 3))
  expect(time.nowMs - startedAt).toBeLessThan(1_000)
})

describe('a node that accepts connections but hangs', () => {
  /** Connects a client, and lets what `isHung` names say nothing from now on until `until` ms. */
  const hang = async (isHung: (address: string) => boolean, untilMs: number) => {
    const cluster = await createFakeCluster({ shards: 1 })
    const { time, runtime } = cluster
    const observed = tap(runtime.network)
    let hungUntil = 0
    const network: Network = {
      ...observed.network,
      dial: (address, handlers) => {
        const frame = (bytes: Uint8Array): void => {
          const own = bytes.slice()
          const waitMs = isHung(address) ? hungUntil - time.nowMs : 0
          if (waitMs <= 0) handlers.frame(own)
          else runtime.timers.after(waitMs, () => handlers.frame(own))
        }
        return { ...observed.network.dial(address, { ...handlers, frame }), isReached: true }
      },
    }
    const cache = await time.until(connect(cluster.addresses, { runtime: { ...runtime, network } }))
    await time.until(cache.set('key', 1))
    hungUntil = time.nowMs + untilMs
    for (const node of cluster.nodes) for (const one of node.connections) one.close()
    return { cluster, cache, observed }
  }

  test('the client redials hanging nodes rarely, and is served as soon as they resume', async () => {
    const { cluster, cache, observed } = await hang(() => true, 6_000)
    const { time } = cluster
    const before = observed.dials()
    const startedAt = time.nowMs
    expect(await time.until(cache.incr('count', 1, { timeout: 20_000 }))).toBe(1)
    expect(time.nowMs - startedAt).toBeLessThan(6_200)
    expect(observed.dials() - before).toBeLessThan(10)
  })

  test('a hanging node delays an operation by at most the connect timeout, however long the operation may wait', async () => {
    const { cluster, cache } = await hang((address) => address === 'n1:7400', 60_000)
    const { time } = cluster
    cluster.group(1).leader = cluster.node(2).address
    for (let at = 0; at < 20; at += 1) {
      const startedAt = time.nowMs
      await time.until(cache.get('key', { consistency: 'stale', timeout: 30_000 }))
      await time.until(cache.set('key', at, { timeout: 30_000 }))
      expect(time.nowMs - startedAt).toBeLessThan(3_500)
      await time.run(500)
    }
    const requestedAt = time.nowMs
    const health = await time.until(cache.health())
    expect(health.nodes.filter(({ error }) => error !== null)).toHaveLength(1)
    expect(time.nowMs - requestedAt).toBeLessThan(1_600)
  })
})

test('a dead node does not delay the first operation on the shards that it led, if other nodes answer', async () => {
  const cluster = await createFakeCluster({ shards: 16 })
  const { time, runtime } = cluster
  const [gone, heir] = [cluster.node(0), cluster.node(1)]
  for (const group of cluster.groups.values()) group.leader = gone.address
  const cache = await time.until(connect(cluster.addresses, { runtime }))
  const keys = Array.from({ length: 200 }, (_, at) => `key${at}`)
  for (const key of keys) await time.until(cache.set(key, 1))
  cluster.hub.disconnect(gone.name)
  for (const group of cluster.groups.values()) group.leader = heir.address
  for (const key of keys) {
    const startedAt = time.nowMs
    await time.until(cache.set(key, 2))
    // Dialled in vain, sent to a host that does not lead, and to the one that it named.
    expect(time.nowMs - startedAt).toBeLessThan(20)
  }
})

test('an operation with a short timeout does not close a connection on which other operations wait', async () => {
  const scripted = await createScripted({ latencyMs: 20 })
  const { cluster, cache } = scripted
  const hellos = cluster.nodes.map(({ helloCount }) => helloCount)
  const longRunning = cache.set('patient', 1)
  await cluster.time.run(1)
  // An attempt waits for a third of 30 ms, less than an answer takes: such a short silence says nothing about the node.
  await cluster.time.until(ending(cache.set('impatient', 1, { timeout: 30 })))
  await cluster.time.until(longRunning)
  expect(cluster.nodes[0]?.helloCount).toBe(hellos[0])
  expect(scripted.events.find(({ key }) => Buffer.from(key).toString() === 'patient')).toMatchObject({
    outcome: 'ok',
    attempts: 1,
  })
})

test('the client replaces a connection that never answers, even if every operation has a short timeout', async () => {
  const scripted = await createScripted()
  const { cluster, cache } = scripted
  const hellos = cluster.nodes[0]?.helloCount ?? 0
  // A node that answered pings would be slow, but not silent.
  cluster.intercept = (bytes) => bytes[0] !== clientFrameTypes.hello
  for (let round = 0; round < 20; round += 1)
    await cluster.time.until(ending(cache.set('key', 1, { timeout: 90 })))
  expect(cluster.nodes[0]?.helloCount).toBeGreaterThan(hellos)
})

test('a command that a stalled process sends after its deadline carries a notAfter that has passed', () => {
  // When the request of the last reply left, at 0, L was at most 1,000. So the deadline is at 6,000 of L or before.
  const time = { leaderTime: 1_000, sentAt: 0, receivedAt: 2 }
  expect(notAfterOf(time, 30_000, 5_000)).toBe(6_000)
  expect(notAfterOf({ leaderTime: 10, sentAt: 9_000, receivedAt: 9_001 }, 30_000, 5_000)).toBe(0)
})

test('one slow reply does not let the next commands take effect long after their deadline', async () => {
  const scripted = await createScripted()
  const { cluster, cache } = scripted
  const [node] = cluster.nodes
  // The node answers a read only after four seconds: L in its reply may be much later than the request.
  cluster.script = ({ type }) => (type === 'read' ? 'silent' : 'serve')
  const slow = ending(cache.get('slow', { timeout: 60_000 }))
  await cluster.time.run(4_000)
  const read = must(cluster.received.find(({ request }) => request.type === 'read')).request
  const position = { epoch: 1, version: 1, t: cluster.logTime() }
  const answers = [{ type: 'applied', position, result: { type: 'absent' } }] as const
  const { requestId } = read
  const reply = { type: 'answers', requestId, leaderTime: cluster.logTime(), answers } as const
  cluster.send(must(node), { type: 'replies', mapEpoch: cluster.map.epoch, replies: [reply] })
  expect(await cluster.time.until(slow)).toEqual({ ok: undefined })
  scripted.say(open())
  const deadlineAt = cluster.logTime() + 1_000
  await cluster.time.until(ending(cache.set('key', 1, { timeout: 1_000 })))
  for (const { request } of scripted.commands()) {
    if (request.type !== 'write' || request.section.kind !== 'commands') continue
    for (const { notAfter } of request.section.commands) expect(notAfter).toBeLessThan(deadlineAt + 10)
  }
})
