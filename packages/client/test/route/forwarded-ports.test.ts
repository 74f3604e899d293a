// Nodes that the client reaches only at its own endpoints (docs/operations/start.md, "Forwarded ports").
import type { Network } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { connect } from '../../src/index.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'
import { timed } from '../support/loaders.ts'

/** `routes` says where each address leads: to another address, to `refused:1` or to `dropped`. All other addresses lead to themselves. */
async function open(endpoints: readonly string[], routes: Record<string, string>, nodes = 3) {
  const cluster = await createFakeCluster({ nodes, shards: 1 })
  const { runtime, time } = cluster
  const dials: string[] = []
  const dial: Network['dial'] = (address, handlers) => {
    dials.push(address)
    if (routes[address] !== 'dropped') return runtime.network.dial(routes[address] ?? address, handlers)
    const close = (): void => runtime.timers.endOfTurn(() => handlers.closed('closed'))
    return { remote: address, bufferedBytes: 0, send: () => undefined, close }
  }
  const cache = await time.until(
    connect(endpoints, { runtime: { ...runtime, network: { ...runtime.network, dial } } }),
  )
  const cut = async (): Promise<void> => {
    for (const node of cluster.nodes) for (const connection of node.connections) connection.close()
    await time.run(10)
  }
  return { cluster, cache, dials, cut, run: <T>(promise: Promise<T>) => time.until(promise) }
}

const advertised = (route: string) => ({ 'n1:7400': route, 'n2:7400': route, 'n3:7400': route })

test.each([
  ['refused:1', 50],
  ['dropped', 300],
])(
  'an endpoint serves its node while the advertised address is %s, from the first request on',
  async (route, maxMs) => {
    const { cluster, cache, run } = await open(['local:1'], { 'n1:7400': route, 'local:1': 'n1:7400' }, 1)
    const { end, ms } = await run(timed(cluster, () => cache.status()))
    expect(end).toMatchObject([{ status: { id: 'n1' } }])
    expect(ms).toBeLessThan(maxMs)
    let loads = 0
    for (let calls = 0; calls < 3; calls += 1) await run(cache.getOrSet('key', () => (loads += 1)))
    expect(loads).toBe(1)
    await run(cache.close())
    await cluster.time.run(10)
    expect(cluster.node(0).connections.size).toBe(0)
  },
)

test('with one endpoint for each node, the client follows the leader', async () => {
  const forwards = { 'local:1': 'n1:7400', 'local:2': 'n2:7400', 'local:3': 'n3:7400' }
  const { cluster, cache, run } = await open(Object.keys(forwards), {
    ...advertised('refused:1'),
    ...forwards,
  })
  for (const leader of ['n3', 'n2', 'n1']) {
    cluster.group(1).leader = `${leader}:7400`
    await run(cache.set('key', leader))
    expect(cluster.received.at(-1)?.node).toBe(leader)
  }
})

test.each(['refused:1', 'dropped'])(
  'a client beside one node reaches the leader at its endpoint, while that address is %s',
  async (route) => {
    const forwards = { 'local:2': 'n2:7400', 'local:3': 'n3:7400' }
    const routes = { 'n2:7400': route, 'n3:7400': route, ...forwards }
    const { cluster, cache, run } = await open(['n1:7400', ...Object.keys(forwards)], routes)
    cluster.group(1).leader = 'n3:7400'
    await run(cache.set('key', 1))
    expect(cluster.received.at(-1)?.node).toBe('n3')
  },
)

test('an endpoint that now leads to another node gets no request for the former node', async () => {
  const routes = { ...advertised('refused:1'), 'balancer:1': 'n1:7400' }
  const { cluster, cache, cut, run } = await open(['balancer:1'], routes)
  await run(cache.set('key', 1))
  routes['balancer:1'] = 'n2:7400'
  await cut()
  const reasons: string[] = []
  cache.on('reconnecting', ({ message }) => reasons.push(message))
  const reports = await run(cache.status())
  expect(reports.map(({ status }) => status)).toMatchObject([null, { id: 'n2' }, null])
  expect(reasons).toContainEqual(
    expect.stringMatching(/^n1:7400: .+; also tried balancer:1: it leads to n2$/),
  )
  expect(cluster.node(1).connections.size).toBeGreaterThan(0)
})

test('each new connection prefers the advertised address', async () => {
  const routes = { 'n1:7400': 'refused:1', 'local:1': 'n1:7400' }
  const { cache, dials, cut, run } = await open(['local:1'], routes, 1)
  await run(cache.set('key', 1))
  routes['n1:7400'] = 'n1:7400'
  await cut()
  dials.length = 0
  await run(cache.get('key'))
  expect(dials).toEqual(['n1:7400'])
  routes['n1:7400'] = 'refused:1'
  await cut()
  expect(await run(cache.get('key'))).toBe(1)
})

test('a client that reaches advertised addresses asks no endpoint for another node that is down', async () => {
  const { cluster, cache, dials, run } = await open(['balancer:1'], {
    'balancer:1': 'n1:7400',
    'n3:7400': 'refused:1',
  })
  await run(cache.set('key', 1))
  await run(cache.status())
  await cluster.time.run(1_000)
  expect(dials.toSorted()).toEqual(['balancer:1', 'n1:7400', 'n2:7400', 'n3:7400'])
})

test("an endpoint's refusal of the token reaches the application", async () => {
  const { cluster, cache, cut, run } = await open(
    ['local:1'],
    { 'n1:7400': 'refused:1', 'local:1': 'n1:7400' },
    1,
  )
  cluster.greet = () => 'NOT_ALLOWED'
  await cut()
  await expect(run(cache.getOrSet('key', () => 1))).rejects.toMatchObject({ code: 'NOT_ALLOWED' })
})
