// The connections that a client opens only to ask who leads must not disturb the application while its leader is slow.
import { expect, it } from 'vitest'
import { connect } from '../../src/index.ts'
import { createScripted } from '../support/scripted.ts'

/** Returns a client that is connected only to the leader n1, the nodes that it dials from now on, and its failure events. */
async function start(nodes = 3) {
  const { cluster } = await createScripted({ nodes })
  const { time, runtime } = cluster
  const dialed: string[] = []
  const redirects = new Map<string, string>()
  const network: typeof runtime.network = {
    ...runtime.network,
    dial: (address, events) => {
      dialed.push(address)
      return runtime.network.dial(redirects.get(address) ?? address, events)
    },
  }
  for (const group of cluster.groups.values()) group.leader = 'n1:7400'
  // The client would otherwise try a follower first, and so be connected to it.
  for (let n = 2; n <= nodes; n += 1) redirects.set(`n${n}:7400`, 'n1:1')
  const cache = await time.until(connect(['n1:7400'], { runtime: { ...runtime, network }, timeout: 30_000 }))
  await time.until(cache.set('k', 0))
  await time.run(3_000)
  dialed.length = 0
  const failures: unknown[] = []
  cache.on('reconnecting', (event) => failures.push(event))
  cache.on('error', (event) => failures.push(event))
  return { cluster, cache, dialed, redirects, failures }
}

it('followers that refuse connections cause no event while the leader is slow', async () => {
  const { cluster, cache, dialed, failures } = await start()
  cluster.hub.setFault((from) => [from === 'n1' ? 1_200 : 1])
  await cluster.time.until(cache.set('k', 1))
  expect(dialed).not.toEqual([])
  expect(failures).toEqual([])
})

it('followers with slow handshakes are dialed one at a time, and cause no event', async () => {
  const { cluster, cache, dialed, redirects, failures } = await start()
  redirects.clear()
  cluster.hub.setFault((from) => [from === 'n1' ? 1_200 : 1])
  cluster.hub.partition((from) => from === 'n2' || from === 'n3')
  await cluster.time.until(cache.set('k', 1))
  await cluster.time.run(12_000)
  expect(failures).toEqual([])
  expect(dialed).toHaveLength(1)
})

it.each(['n2', 'n3', 'n4', 'n5'])(
  'the leader of five nodes is found although %s is silent too',
  async (other) => {
    const { cluster, cache, redirects } = await start(5)
    const { hub, time, groups } = cluster
    redirects.clear()
    hub.partition((from, to) => [from, to].some((name) => name === 'n1' || name === other))
    for (const group of groups.values()) group.leader = other === 'n2' ? 'n3:7400' : 'n2:7400'
    expect(await time.until(cache.incr('k'), 500)).toBe(1)
  },
)

it('a failed dial is reported once a call waits for it too', async () => {
  const { cluster, cache, dialed, redirects, failures } = await start()
  redirects.clear()
  cluster.hub.partition(() => true)
  const read = cache.get('k')
  await cluster.time.run(300)
  const [address] = dialed
  const status = cache.status()
  await cluster.time.run(2_000)
  expect(failures).toContainEqual(expect.objectContaining({ address, code: 'CANNOT_CONNECT' }))
  cluster.hub.partition(null)
  await cluster.time.until(Promise.all([read, status]))
})
