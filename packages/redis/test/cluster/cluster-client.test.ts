// Which clients of the port for cluster mode get a MOVED, and which slots they are told of. harness/test has the real libraries.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { ClusterClient } from '../../src/cluster/cluster-client.ts'
import { SlotHistory } from '../../src/cluster/slot-history.ts'
import { type PortTopology, assignSlots, slotsIn, unionOf } from '../../src/cluster/topology.ts'
import { newClusterClient } from '../support/cluster-clients.ts'

function layoutOf(...present: readonly boolean[]): PortTopology {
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

function useOwnSlots(client: ClusterClient, layout: PortTopology, count = 20): ClusterClient {
  for (let slot = 0; slot < count; slot += 1) client.redirect(slot, layout, 0)
  return client
}

it('a client that does not route by slot is never redirected', () => {
  const client = newClusterClient()
  for (const layout of [whole, reduced, whole]) {
    expect(client.redirect(6_000, layout, 0)).toBe(null)
    useOwnSlots(client, layout)
  }
  expect(useOwnSlots(newClusterClient(), layoutOf(true), 100).redirect(6_000, whole, 0)).toBe(null)
})

it('a client that routes by slot is redirected for only one slot until it has had time to reload the slot map', () => {
  const client = useOwnSlots(newClusterClient(), reduced)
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
  const client = newClusterClient()
  client.redirect(BORROWED, whole, 0)
  expect(useOwnSlots(client, reduced, 64).redirect(BORROWED, whole, 0)?.text).toMatch(/^MOVED/)
})

it.each([
  ['asks for the slots', (client: ClusterClient) => client.learned(whole, 0)],
  ['uses only the slots of this node', (client: ClusterClient) => useOwnSlots(client, whole, 35)],
])('a node keeps listing the keys of a returned node for a client until the client %s', (_, learn) => {
  const client = useOwnSlots(newClusterClient(), reduced)
  expect(slotsIn(client.listedRanges(whole, 0))).toBe(8_192)
  learn(client)
  expect(slotsIn(client.listedRanges(whole, 0))).toBe(5_461)
})

it('a client that fails over to this node is not redirected at once to a node that may just have died', () => {
  const client = useOwnSlots(newClusterClient(), whole)
  const isRedirectedAt = (now: number) => client.redirect(BORROWED, whole, now) !== null
  expect([0, 1_500, 2_000].map(isRedirectedAt)).toEqual([false, false, true])
  expect([600_000, 601_500, 602_000].map(isRedirectedAt)).toEqual([false, false, true])
})

const grown = layoutOf(true, true, true, true, true, true)
/** The first of the slots that n1 loses when the cluster grows to six nodes. */
const LOST = 2_730

it('a node lists its slots in the map that a client holds, whatever changes follow and whenever the client reloads', async () => {
  const layouts = fc
    .tuple(fc.array(fc.boolean(), { minLength: 1, maxLength: 12 }), fc.nat(12))
    .map(([present, at]) => {
      const layout = layoutOf(...present)
      return { ...layout, own: layout.endpoints[at % present.length] }
    })
  const steps = fc.record({
    layout: layouts,
    reload: fc.nat(40),
    picks: fc.array(fc.nat(), { maxLength: 2 }),
  })
  await fc.assert(
    fc.property(fc.array(steps, { maxLength: 80, size: 'max' }), (changes) => {
      const history = new SlotHistory()
      history.observe(whole, 0)
      const client = newClusterClient({ history })
      let held = history.current
      for (const [now, { layout, reload, picks }] of changes.entries()) {
        history.observe(layout, now)
        if (reload < 2) held = history.current
        if (reload === 0) client.learned(layout, now)
        if (picks.length === 0) continue
        for (const { first, last } of held.slice(0, 1))
          for (const pick of picks) client.redirect(first + (pick % (last - first + 1)), layout, now)
        const listed = client.listedRanges(layout, now)
        expect(unionOf([...listed, ...held])).toEqual(listed)
      }
    }),
    { numRuns: 40 },
  )
})

it('the history is bounded, and forgets no slot', () => {
  const history = new SlotHistory()
  const client = newClusterClient({ history })
  for (let nodes = 1; nodes < 50; nodes += 1)
    history.observe(layoutOf(...Array.from({ length: nodes }, () => true)), 0)
  expect([slotsIn(client.listedRanges(whole, 0)), history.former.length]).toEqual([16_384, 32])
})

it('a new connection lists the slots from before a join for ten minutes, and later once it uses one of them', () => {
  const history = new SlotHistory()
  for (const layout of [whole, grown]) history.observe(layout, 0)
  const [early, late] = [
    newClusterClient({ history, now: 599_000 }),
    newClusterClient({ history, now: 600_000 }),
  ]
  const listed = () => [early, late].map((client) => slotsIn(client.listedRanges(grown, 700_000)))
  expect(listed()).toEqual([5_461, 2_730])
  late.redirect(LOST, grown, 700_000)
  expect(listed()).toEqual([5_461, 5_461])
})

it('a connection that opens after an outage lists only the current slots', () => {
  const history = new SlotHistory()
  for (const layout of [whole, reduced, whole]) history.observe(layout, 0)
  expect(slotsIn(newClusterClient({ history }).listedRanges(whole, 0))).toBe(5_461)
})

it('a SCAN keeps its slots to its end, although its client has reloaded the map', () => {
  const client = useOwnSlots(newClusterClient(), whole)
  client.scannedRanges(true, grown, 0)
  client.learned(grown, 0)
  expect(slotsIn(client.scannedRanges(false, grown, 0))).toBe(5_461)
  client.scanEnded()
  expect(slotsIn(client.scannedRanges(true, grown, 0))).toBe(2_730)
})

it('a client that corrects one slot for each MOVED gets five in a minute, and its former slots stay listed', () => {
  const client = useOwnSlots(newClusterClient(), whole)
  const times = Array.from({ length: 100 }, (_, at) => at * 500)
  // A change of leaders makes a new topology with the same slot map.
  const redirected = times.filter((now, at) => client.redirect(LOST + at, { ...grown }, now) !== null)
  expect(redirected).toEqual([2_000, 3_000, 4_000, 5_000, 6_000])
  expect(slotsIn(client.listedRanges(grown, 50_000))).toBe(5_461)
})

it.each([
  { slots: [1, 2, 3], isMapReader: true, isRedirected: true },
  { slots: [1, 2, 3], isMapReader: false, isRedirected: false },
  { slots: [1, 2], isMapReader: true, isRedirected: false },
  { slots: [1, 2, 3, 9_000, 4, 5, 6], isMapReader: true, isRedirected: false },
])(
  'four slots show that a client routes only if its host has loaded the map: %j',
  async ({ slots, isMapReader, isRedirected }) => {
    const client = newClusterClient({ isMapReader })
    for (const slot of slots) client.redirect(slot, whole, 0)
    client.redirect(LOST, grown, 0)
    await Promise.resolve()
    expect(client.redirect(LOST, grown, 2_000) !== null).toBe(isRedirected)
    // A client that ignores MOVED is a plain client after all.
    expect([client.redirect(LOST, grown, 3_000), client.redirect(LOST + 1, grown, 4_000)]).toEqual([
      null,
      null,
    ])
  },
)

it('a listed slot gets no MOVED for three seconds, nor for six commands on each key within an hour', () => {
  const redirectedAt = (times: readonly number[], slot = LOST, layout = grown): number[] => {
    const client = useOwnSlots(newClusterClient(), whole)
    for (let key = 0; key < 2; key += 1) client.listed(LOST, layout, 0)
    return times.filter((now) => client.redirect(slot, layout, now) !== null)
  }
  const drained = { ...grown, own: { id: '', host: 'n1', port: 7460, isAway: false, ranges: [] } }
  expect(redirectedAt(Array.from({ length: 31 }, (_, at) => at * 100))).toEqual([3_000])
  expect(redirectedAt(Array.from({ length: 13 }, (_, at) => at * 30_000))).toEqual([360_000])
  expect(redirectedAt([3_590_000, 3_599_999, 3_600_000])).toEqual([3_600_000])
  expect(redirectedAt([0, 2_000], LOST + 1)).toEqual([2_000])
  expect(redirectedAt([0, 2_999, 3_000], LOST, drained)).toEqual([3_000])
})
