// Lease reads and stale reads: where they go, what they bring, and what the client must not conclude from them.
import { encodeServerFrame } from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import type { OperationEvent } from '../../src/index.ts'
import { type ReceivedRequest, type FakeCluster, type FakeNode, must } from '../support/fake-cluster.ts'
import { createScripted, ending, refused, type Scripted } from '../support/scripted.ts'

const asRead = (received: ReceivedRequest): Extract<ReceivedRequest, { type: 'read' }> => {
  if (received.type !== 'read') throw new Error('no read')
  return received
}

/** Returns the reads so far, each as the node and the consistency. */
function reads(cluster: FakeCluster): string[] {
  return cluster.received
    .filter(({ request }) => request.type === 'read')
    .map(({ node, request }) => {
      const { how } = asRead(request)
      if (how === undefined) return `${node} plain`
      return how.consistency === 'lease' ? `${node} lease` : `${node} stale ${String(how.maxAge)}`
    })
}

async function scripted(): Promise<Scripted & { readonly leader: FakeNode }> {
  const made = await createScripted()
  await made.cluster.time.until(made.cache.set('key', 'value'))
  made.cluster.received.length = 0
  made.events.length = 0
  return { ...made, leader: made.cluster.node(0) }
}

const stale = { consistency: 'stale' } as const

describe('consistency', () => {
  test('reads carry their requested consistency, and reads of the same consistency share one request', async () => {
    const { cluster, cache } = await scripted()
    const { time } = cluster
    await time.until(
      Promise.all([
        cache.get('key'),
        cache.get('key', { consistency: 'linearizable' }),
        cache.get('key', { consistency: 'lease' }),
        cache.getEntry('key', { consistency: 'lease' }),
        cache.getMany(['key', 'warm up'], { ...stale, maxAge: 250 }),
        cache.get('key', { ...stale, maxAge: 251 }),
        cache.get('key', stale),
      ]),
    )
    const sent = reads(cluster)
    expect(sent.filter((one) => one.startsWith('n1 plain'))).toHaveLength(1)
    expect(sent.filter((one) => one.endsWith('lease'))).toEqual(['n1 lease'])
    expect(sent.map((one) => one.slice(3)).toSorted()).toEqual([
      'lease',
      'plain',
      'stale 250',
      'stale 251',
      'stale null',
    ])
  })

  test.each([
    [{ consistency: 'eventual' }],
    [{ maxAge: 5 }],
    [{ consistency: 'lease', maxAge: 5 }],
    [{ consistency: 'stale', maxAge: -1 }],
    [{ consistency: 'stale', maxAge: Number.NaN }],
    [{ consistency: 'stale', maxAge: Number.POSITIVE_INFINITY }],
    [{ consistency: 'stale', maxAge: '5' }],
  ])('the read options %j fail with ARGUMENT_INVALID, and nothing is sent', async (options) => {
    const { cluster, cache } = await scripted()
    const wrong = options as never
    const calls = [
      () => cache.get('key', wrong),
      () => cache.getEntry('key', wrong),
      () => cache.getMany([], wrong),
    ]
    for (const call of calls)
      expect(await cluster.time.until(ending(call()))).toEqual({
        code: 'ARGUMENT_INVALID',
        outcome: 'not-done',
      })
    expect(cluster.received).toEqual([])
  })
})

describe('lease reads', () => {
  test('a lease read is redirected to the leader, and reports no age', async () => {
    const { cluster, cache, leader, events } = await scripted()
    cluster.group(1).leader = cluster.node(2).address
    const entry = await cluster.time.until(cache.getEntry('key', { consistency: 'lease' }))
    expect(entry).toEqual({ value: 'value', version: expect.any(Number), expiresAt: undefined })
    expect(reads(cluster)).toEqual([`${leader.name} lease`, 'n3 lease'])
    expect(must(events[0])).not.toHaveProperty('age')
  })
})

describe('stale reads', () => {
  test('a stale read reports its age in the entry, and to the observer for a miss', async () => {
    const { cluster, cache } = await scripted()
    const { time } = cluster
    expect(await time.until(cache.getEntry('key', stale))).toMatchObject({ value: 'value', age: 40 })
    const events: OperationEvent[] = []
    const observer = (event: OperationEvent): void => void events.push(event)
    expect(await time.until(cache.get('nothing', { ...stale, observer }))).toBeUndefined()
    expect(events).toMatchObject([{ outcome: 'ok', age: 40 }])
    cluster.ageAt = () => null
    expect(await time.until(cache.getEntry('key', stale))).not.toHaveProperty('age')
    expect(await time.until(cache.get('nothing', { ...stale, observer }))).toBeUndefined()
    expect(events[1]).toMatchObject({ outcome: 'ok', age: null })
  })

  test('a stale read goes to the fastest replica, even if that replica is not the leader', async () => {
    const { cluster, cache } = await scripted()
    const { time } = cluster
    cluster.hub.setFault((from, to) => [[from, to].includes('n3') ? 1 : 20])
    for (let count = 0; count < 20; count += 1) await time.until(cache.get('key', stale))
    // The first three reads tried each replica once.
    expect(
      reads(cluster)
        .slice(3)
        .every((one) => one.startsWith('n3')),
    ).toBe(true)
    await time.run(11_000)
    cluster.hub.setFault((from, to) => [[from, to].includes('n2') ? 1 : 20])
    cluster.received.length = 0
    for (let count = 0; count < 20; count += 1) await time.until(cache.get('key', stale))
    expect(
      reads(cluster)
        .slice(3)
        .every((one) => one.startsWith('n2')),
    ).toBe(true)
  })

  test('a stale read goes to the leader if a follower is too far behind, and the next read avoids that follower', async () => {
    const { cluster, cache } = await scripted()
    const { time } = cluster
    cluster.ageAt = (node) => (node.name === 'n1' ? 5 : 5_000)
    for (let count = 0; count < 3; count += 1)
      expect(await time.until(cache.getEntry('key', { ...stale, maxAge: 100 }))).toMatchObject({ age: 5 })
    // After the leader the other follower is asked, as nothing is known of its speed yet.
    expect(reads(cluster).map((one) => one.slice(0, 2))).toEqual(['n2', 'n1', 'n3', 'n1', 'n1'])
  })

  test('a stale read that no replica can answer tries all replicas, and fails with TOO_OLD at its deadline', async () => {
    const { cluster, cache } = await scripted()
    cluster.ageAt = () => null
    const end = await cluster.time.until(ending(cache.get('key', { ...stale, maxAge: 100, timeout: 400 })))
    expect(end).toEqual({ code: 'TOO_OLD', outcome: 'not-done' })
    expect(new Set(reads(cluster).map((one) => one.slice(0, 2)))).toEqual(new Set(['n1', 'n2', 'n3']))
    // Far fewer reads than a hot loop would make.
    expect(reads(cluster).length).toBeLessThan(60)
  })

  test.each(['gone', 'unreachable', 'silent'])(
    'a stale read continues at another replica if its replica is %s',
    async (what) => {
      const { cluster, cache } = await scripted()
      const { time } = cluster
      if (what !== 'silent') cluster.hub.disconnect('n2')
      // After 20 ms the client knows that the connection is closed, and cannot connect again.
      if (what === 'unreachable') await time.run(20)
      cluster.script = (received, node) =>
        received.type === 'read' && node.name === 'n2' ? 'silent' : 'serve'
      const startedAt = time.nowMs
      expect(await time.until(cache.get('key', { ...stale, timeout: 900 }))).toBe('value')
      expect(time.nowMs - startedAt).toBeLessThan(350)
      // The next read does not wait for that replica again.
      expect(await time.until(cache.get('key', { ...stale, timeout: 900 }))).toBe('value')
      expect(time.nowMs - startedAt).toBeLessThan(360)
    },
  )

  test('a stale read does not change the known leader, so linearizable operations still go straight to the leader', async () => {
    const { cluster, cache, leader } = await scripted()
    const { time } = cluster
    cluster.ageAt = (node) => (node === leader ? 500 : 1)
    for (let count = 0; count < 9; count += 1) await time.until(cache.get('key', { ...stale, maxAge: 100 }))
    cluster.script = (received) =>
      received.type === 'read' && received.how !== undefined ? refused('TOO_OLD') : 'serve'
    await time.until(ending(cache.get('key', { ...stale, maxAge: 100, timeout: 300 })))
    cluster.script = () => 'serve'
    cluster.received.length = 0
    await time.until(cache.get('key'))
    await time.until(cache.set('key', 'next'))
    expect(cluster.received.map(({ node }) => node)).toEqual([leader.name, leader.name])
  })

  test('a stale read does not update the client’s estimate of the log clock, so the next write is not late', async () => {
    const made = await scripted()
    const { cluster, cache } = made
    const { time } = cluster
    for (let count = 0; count < 9; count += 1) await time.until(cache.get('key', stale))
    await time.until(cache.set('key', 'next', { timeout: 2_000 }))
    const [last] = made.commands().slice(-1)
    const section = last?.request.type === 'write' ? last.request.section : null
    const command = section?.kind === 'commands' ? section.commands[0] : undefined
    expect(command?.notAfter).toBeGreaterThan(cluster.logTime() + 1_000)
    expect(made.commands()).toHaveLength(1)
  })
})

describe('a wrongly present or missing age', () => {
  test.each([
    ['a linearizable read', {}, 5],
    ['a lease read', { consistency: 'lease' }, 5],
    ['a stale read', { consistency: 'stale' }, undefined],
  ] as const)(
    'the client ignores an answer to %s whose age field is wrongly present or missing',
    async (_, options, age) => {
      const { cluster, cache } = await scripted()
      let lies = 0
      cluster.script = (received, node) => {
        if (received.type !== 'read' || lies > 0) return 'serve'
        lies += 1
        const answers = [
          {
            type: 'applied' as const,
            position: { epoch: 10, version: 99, t: 1 },
            result: { type: 'absent' as const },
          },
        ]
        const reply = { type: 'answers' as const, requestId: received.requestId, leaderTime: 1, answers }
        const aged = age === undefined ? reply : { ...reply, age }
        for (const connection of node.connections)
          connection.send(encodeServerFrame({ type: 'replies', mapEpoch: 10, replies: [aged] }))
        return 'silent'
      }
      expect(await cluster.time.until(cache.get('key', options))).toBe('value')
      expect(lies).toBe(1)
    },
  )
})
