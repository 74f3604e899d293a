// The requests of backups find a shard's leader, keep their connection, and never wait for ever.
import {
  type CopyAnswer,
  type CopyAttempt,
  decodeClientFrame,
  encodeServerFrame,
  type ErrorCode,
  type RawClient,
  type ServerFrame,
} from '@quorate/protocol'
import { expect, it } from 'vitest'
import { connect } from '../../src/index.ts'
import { createFakeCluster, createMap, must } from '../support/fake-cluster.ts'

const raise = { type: 'raise', group: 1, ahead: 0 } as const
const raised: CopyAnswer = { type: 'raised', lastVersion: 1, clock: 1 }
const refused = (code: ErrorCode, leader: string | null = null): CopyAnswer => ({
  type: 'refused',
  code,
  leader,
  message: '',
})

/** The nodes answer after `delayMs`. The client knows them as n1 to n3, and the user has also named n4 and n5. */
async function world(answer: (node: string) => CopyAnswer | 'cut' | 'silent', delayMs = 0) {
  const cluster = await createFakeCluster({ nodes: 5, shards: 1 })
  const { time, nodes, runtime } = cluster
  cluster.map = createMap(nodes.slice(0, 3), 1)
  const asked: string[] = []
  cluster.intercept = (bytes, connection) => {
    const frame = decodeClientFrame(bytes)
    if (frame.type !== 'copy') return false
    const { name } = must(nodes.find(({ connections }) => connections.has(connection)))
    asked.push(name)
    const given = answer(name)
    if (given === 'cut') connection.close()
    else if (given !== 'silent') {
      const copied = encodeServerFrame({ type: 'copied', requestId: frame.requestId, answer: given })
      time.timers.after(delayMs, () => connection.send(copied))
    }
    return true
  }
  const cache = await time.until(connect(['quorate://n4:7400,n5:7400'], { runtime }))
  const request = (attempt: Partial<CopyAttempt> = {}) =>
    time.until((cache as unknown as RawClient).requestCopy({ group: 1, request: raise, ...attempt }))
  return { cluster, cache, asked, request, n2: cluster.node(1) }
}

it('a copy request follows a leader hint, stays with a busy leader, and leaves a node that has failed', async () => {
  const answers = [
    refused('NOT_LEADER', 'n1:7400'),
    refused('OVERLOADED'),
    refused('DISK_FULL', 'n1:7400'),
    raised,
    refused('REPLICA_STOPPED'),
  ]
  const { request, asked } = await world(() => answers.shift() ?? raised)
  while (answers.length > 0) await request()
  expect(await request()).toEqual({ ...raised, address: 'n3:7400' })
  expect(asked).toEqual(['n2', 'n1', 'n1', 'n1', 'n1', 'n3'])
})

it('a copy request with an address goes to that node, not to the presumed leader', async () => {
  const { request } = await world(() => raised)
  await request()
  expect(await request({ address: 'n3:7400' })).toMatchObject({ address: 'n3:7400' })
})

it('a cut connection fails its copy request, and the next request reconnects', async () => {
  const answers = ['cut' as const]
  const { request, n2 } = await world(() => answers.shift() ?? raised)
  expect(await request({ address: n2.address })).toMatchObject({ code: 'CANNOT_CONNECT' })
  expect(await request({ address: n2.address })).toMatchObject(raised)
  expect(await request({ address: n2.address })).toMatchObject(raised)
  expect(n2.helloCount).toBe(2)
})

it('slow answers and pauses between copy requests keep one connection for over ten minutes', async () => {
  const { cluster, request, n2 } = await world(() => raised, 19_000)
  while (cluster.time.nowMs < 700_000) {
    expect(await request()).toMatchObject(raised)
    await cluster.time.until(new Promise<void>((resolve) => cluster.time.timers.after(25_000, resolve)))
  }
  expect(n2.helloCount).toBe(1)
})

it('a copy request to a silent node times out after 20 s, closes its connection, and the next tries another node', async () => {
  const { cluster, request, n2 } = await world((node) => (node === 'n2' ? 'silent' : raised))
  const startedAt = cluster.time.nowMs
  expect(await request()).toMatchObject({ code: 'TIMEOUT', message: 'n2:7400: no answer within 20 s' })
  expect((cluster.time.nowMs - startedAt) / 1_000).toBeCloseTo(20, 0)
  expect(await request()).toMatchObject({ address: 'n3:7400' })
  expect(n2.connections.size).toBe(0)
})

it('an abort ends a pending copy request, and nothing is sent after an abort or a close', async () => {
  const stop = new AbortController()
  const { cluster, cache, request, asked } = await world(() => {
    stop.abort()
    return 'silent'
  })
  expect(await request({ signal: stop.signal })).toMatchObject({ code: 'ABORTED' })
  expect(await request({ signal: stop.signal })).toMatchObject({ code: 'ABORTED' })
  await cluster.time.until(cache.close())
  expect(await request()).toMatchObject({ code: 'CLOSED' })
  expect(asked).toHaveLength(1)
})

it('no copy request is sent to a node of another cluster that has taken over a known address', async () => {
  const { cluster, request, asked } = await world(() => raised)
  cluster.map = { ...cluster.map, clusterId: 'b'.repeat(32) }
  expect(await request()).toMatchObject({ code: 'WRONG_CLUSTER' })
  expect(asked).toEqual([])
})

it('the client adopts a map that arrives before the answer to a copy request, and ignores an answer of another kind', async () => {
  const { cluster, cache, request, n2 } = await world(() => {
    const map = { ...cluster.map, epoch: 11 }
    const frames: ServerFrame[] = [
      { type: 'map', map },
      { type: 'status', requestId: 1, json: '{}' },
    ]
    for (const frame of frames) cluster.send(n2, frame)
    return raised
  })
  expect(await request()).toMatchObject(raised)
  expect(cache.shardMap().epoch).toBe(11)
})

it('only a raise that is refused with NOT_ALLOWED is retried at the endpoints that the user gave', async () => {
  const answers: Record<string, CopyAnswer> = { n4: refused('NOT_LEADER'), n5: raised }
  const { request, asked } = await world((node) => answers[node] ?? refused('NOT_ALLOWED'))
  expect(await request()).toMatchObject(raised)
  expect(await request({ request: { type: 'next', copy: 1 } })).toMatchObject({ code: 'NOT_ALLOWED' })
  expect(asked).toEqual(['n2', 'n4', 'n5', 'n2'])
  delete answers['n5']
  expect(await request()).toMatchObject({ code: 'NOT_ALLOWED' })
})
