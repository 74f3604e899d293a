// All nodes are at other addresses, and clients know only one address that still leads to a node.
import { describe, expect, it } from 'vitest'
import { clientAddressOf } from '../../src/simulator/cluster/simulated-machine.ts'
import { SimulatedCluster } from '../../src/simulator/cluster/simulated-cluster.ts'
import { createSimulatedClient } from '../../src/simulator/seed/simulated-client.ts'
import { Trace } from '../../src/simulator/cluster/trace.ts'
import { World } from '../../src/simulator/cluster/world.ts'
import { smallSegments } from '../support/small-segments.ts'

const BUDGET_MS = 30_000

class Relocated {
  readonly world = new World(1, new Trace(), (host) => host.startsWith('n'))
  readonly cluster: SimulatedCluster

  constructor() {
    const options = {
      nodes: 3,
      spares: 0,
      shards: 2,
      settings: smallSegments,
      maxBytes: 0,
      removed: () => {},
    }
    this.cluster = new SimulatedCluster(this.world, { ...options, relocations: true })
  }

  async wait<Value>(promise: Promise<Value>): Promise<Value> {
    let settled = false
    const noted = promise.finally(() => {
      settled = true
    })
    noted.catch(() => {})
    if (!(await this.world.until(() => settled, BUDGET_MS))) throw new Error('a promise does not settle')
    return noted
  }

  async served(): Promise<void> {
    for (const { name } of this.cluster.machines) this.cluster.restartNode(name)
    if (!(await this.world.until(() => this.cluster.served(), BUDGET_MS)))
      throw new Error(this.cluster.describe())
  }

  /** Moves all nodes elsewhere. At their old places dials are refused, or hang. */
  async relocate(isSilent: boolean): Promise<void> {
    const left = new Set(this.cluster.machines.map(({ host }) => clientAddressOf(host)))
    for (const machine of this.cluster.machines) {
      machine.crash(false)
      machine.host = `p${machine.name}`
    }
    if (isSilent) this.world.hub.partition((from, to) => left.has(from) || left.has(to))
    await this.served()
  }
}

describe.each([
  ['refuse', false],
  ['are silent', true],
] as const)('all but one of the known addresses %s', (_, isSilent) => {
  it('a running client recovers within one operation after the nodes have moved to new addresses', async () => {
    const relocated = new Relocated()
    await relocated.served()
    const client = createSimulatedClient('c1', relocated.world, relocated.cluster)
    const cache = (await relocated.wait(client.connect()))?.cache
    await relocated.wait(cache?.set('kept', 'yes') ?? Promise.reject(new Error('no client')))
    await relocated.relocate(isSilent)
    expect(await relocated.wait(cache?.get('kept') ?? Promise.resolve(null))).toBe('yes')
    // The operation may succeed at an endpoint before the map has the new addresses.
    const known = () =>
      cache
        ?.topology()
        .nodes.map(({ clientAddress }) => clientAddress)
        .toSorted()
        .join()
    const moved = ['pn1', 'pn2', 'pn3'].map(clientAddressOf).join()
    await relocated.world.until(() => known() === moved, BUDGET_MS)
    expect(known()).toBe(moved)
  })

  it('a new client connects after the nodes have moved to new addresses', async () => {
    const relocated = new Relocated()
    await relocated.served()
    await relocated.relocate(isSilent)
    const client = createSimulatedClient('c1', relocated.world, relocated.cluster)
    const cache = (await relocated.wait(client.connect()))?.cache
    expect(await relocated.wait(cache?.get('nothing') ?? Promise.resolve(null))).toBe(undefined)
  })
})
