// Programs in cluster mode ask each node, and add up what they hear.
import { slotOf } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { type PortTopology, assignSlots } from '../../src/cluster/topology.ts'
import { newClusterClient } from '../support/cluster-clients.ts'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'

const keys = Array.from({ length: 500 }, (_, at) => `key:${at}`)

function nodesOf(present: readonly boolean[]) {
  const store = new ModelStore()
  store.write(keys.map((key) => [key, 1]))
  return {
    store,
    nodes: assignSlots(present).map((ranges) =>
      modelClient(store, {
        clusterClient: newClusterClient(),
        topology: () => ({ own: { ranges }, endpoints: [] }) as unknown as PortTopology,
      }),
    ),
  }
}

async function scanned({ send }: ReturnType<typeof modelClient>): Promise<string[]> {
  const all: string[] = []
  let cursor = '0'
  do {
    const [next, names] = (await send('scan', cursor)) as [string, string[]]
    all.push(...names)
    cursor = next
  } while (cursor !== '0')
  return all
}

it.each([[[true, true, true]], [[true, false, true, true]]])(
  'KEYS and SCAN over all nodes list each key once, even while a node is down: %j',
  async (present) => {
    const { nodes } = nodesOf(present)
    const listed = await Promise.all(nodes.map(({ send }) => send('keys', '*')))
    expect((listed.flat() as string[]).toSorted()).toEqual(keys.toSorted())
    expect((await Promise.all(nodes.map(scanned))).flat().toSorted()).toEqual(keys.toSorted())
  },
)

it('FLUSHALL at one node deletes the keys of all nodes, because its client may not know them all', async () => {
  const { store, nodes } = nodesOf([true, true, true])
  expect(await nodes[0]?.send('flushall')).toBe('OK')
  expect(store.state.size).toBe(0)
})

function topologyOf(last: number): PortTopology {
  const own = { ranges: [{ first: 0, last }] }
  return { own, endpoints: [own, { ranges: [{ first: last + 1, last: 16_383 }] }] } as unknown as PortTopology
}

it.each<[string, typeof scanned]>([
  ['KEYS', async ({ send }) => (await send('keys', '*')) as string[]],
  ['SCAN', scanned],
  ['RANDOMKEY', async ({ send }) => [(await send('randomkey')) as string]],
])('a connection gets no MOVED for the keys of former slots that %s has returned', async (_, list) => {
  const [clusterClient, after] = [newClusterClient(), topologyOf(0)]
  for (let slot = 0; slot < 20; slot += 1) clusterClient.redirect(slot, topologyOf(5_460), 0)
  const names = await list(
    modelClient(nodesOf([]).store, { clusterClient, topology: () => after, now: () => 0 }),
  )
  const isRedirected = (name: string, now: number) =>
    clusterClient.redirect(slotOf(Buffer.from(name)), after, now) !== null
  expect(names.filter((name) => isRedirected(name, 0) || isRedirected(name, 30_000))).toEqual([])
  expect(isRedirected('c', 30_000)).toBe(true)
})
