// Which clients of the port for cluster mode get a MOVED, and which slots they are told of. harness/test has the real libraries.
import { expect, it } from 'vitest'
import { ClusterClient } from '../../src/cluster/cluster-client.ts'
import { type Topology, assignSlots, slotsIn } from '../../src/cluster/topology.ts'

function layoutOf(...present: readonly boolean[]): Topology {
  const endpoints = assignSlots(present).map((ranges, at) => ({
    id: '',
    host: `n${at + 1}`,
    port: 7460,
    isAway: !present[at],
    ranges,
  }))
  return { own: endpoints[0], endpoints, bytesMax: 0 }
}

const [whole, reduced] = [layoutOf(true, true, true), layoutOf(true, true, false)]
/** A slot of n3 that n1 has while n3 is away. */
const BORROWED = 11_000

function useOwnSlots(client: ClusterClient, layout: Topology, count = 20): ClusterClient {
  for (let slot = 0; slot < count; slot += 1) client.redirect(slot, layout, 0)
  return client
}

it('a client that does not route by slot is never redirected', () => {
  const client = new ClusterClient()
  for (const layout of [whole, reduced, whole]) {
    expect(client.redirect(6_000, layout, 0)).toBe(null)
    useOwnSlots(client, layout)
  }
  expect(useOwnSlots(new ClusterClient(), layoutOf(true), 100).redirect(6_000, whole, 0)).toBe(null)
})

it('a client that routes by slot is redirected for only one slot until it has had time to reload the slot map', () => {
  const client = useOwnSlots(new ClusterClient(), reduced)
  const redirect = (slot: number, now: number) => client.redirect(slot, whole, now)?.text
  const moved = 'MOVED 11000 n3:7460'
  expect([redirect(BORROWED, 0), redirect(BORROWED + 1, 1), redirect(BORROWED, 2)]).toEqual([
    moved,
    undefined,
    moved,
  ])
  expect([redirect(BORROWED, 1_000), redirect(BORROWED, 60_000)]).toEqual([undefined, moved])
})

it('a client whose first key was misrouted is redirected once it has routed many other keys correctly', () => {
  const client = new ClusterClient()
  client.redirect(BORROWED, whole, 0)
  expect(useOwnSlots(client, reduced, 40).redirect(BORROWED, whole, 0)?.text).toMatch(/^MOVED/)
})

it.each([
  ['is redirected', (client: ClusterClient) => client.redirect(BORROWED, whole, 0)],
  ['asks for the slots', (client: ClusterClient) => client.learned(whole)],
  ['uses only the slots of this node', (client: ClusterClient) => useOwnSlots(client, whole)],
])('a node keeps listing the keys of a returned node for a client until the client %s', (_, learn) => {
  const client = useOwnSlots(new ClusterClient(), reduced)
  expect(slotsIn(client.listedRanges(whole))).toBe(8_192)
  learn(client)
  expect(slotsIn(client.listedRanges(whole))).toBe(5_461)
})

it('a client that fails over to this node is not redirected at once to a node that may just have died', () => {
  const client = useOwnSlots(new ClusterClient(), whole)
  const isRedirectedAt = (now: number) => client.redirect(BORROWED, whole, now) !== null
  expect([0, 1_500, 2_000].map(isRedirectedAt)).toEqual([false, false, true])
  expect([600_000, 601_500, 602_000].map(isRedirectedAt)).toEqual([false, false, true])
})
