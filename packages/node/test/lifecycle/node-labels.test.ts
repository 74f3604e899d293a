// Where a node stands is known to the cluster again after its disk was lost, and after each start as its settings say.
import type { ClusterView, NodeView, PlanChange } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../support/cluster.ts'
import type { Machine } from '../support/machine.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 240_000 })

async function viewAt(cluster: TestCluster, change?: PlanChange): Promise<ClusterView> {
  const { node } = cluster.machine('n1')
  if (node === null) throw new Error('n1 does not run')
  const answer = await cluster.wait(node.operate(change ? { do: 'change', change } : { do: 'view' }))
  if (!answer.ok || answer.view === null) throw new Error(JSON.stringify(answer))
  return answer.view
}

/** Waits until the present directory of the machine is in the map, and returns what is known of it. */
async function known(
  cluster: TestCluster,
  { name }: Machine,
  isWanted: (node: NodeView) => boolean = () => true,
): Promise<NodeView> {
  for (let poll = 0; poll < 100; poll += 1) {
    const view = await viewAt(cluster)
    const node = view.nodes.find((one) => one.name === name)
    if (node !== undefined && isWanted(node)) return node
    await cluster.run(100)
  }
  throw new Error(`${name} is not as wanted`)
}

describe('labels after a wipe', () => {
  it.each(['at its address', 'at another address'])(
    'a node that returns with an empty disk %s keeps its labels and stays drained',
    async (where) => {
      const cluster = new TestCluster({ names: ['n1', 'n2', 'n3', 'n4'], shards: 1 })
      await cluster.formed()
      await viewAt(cluster, { labels: { n4: { zone: 'b' }, n3: { zone: 'c' } }, drain: ['n4'] })
      const machine = cluster.machine('n4')
      const before = await known(cluster, machine)
      machine.crash({ powerLoss: true })
      machine.wipe()
      if (where !== 'at its address') {
        machine.place = 'elsewhere'
        cluster.places.set('elsewhere', 'n4')
      }
      machine.start()
      const after = await known(cluster, machine, ({ dirId }) => dirId !== before.dirId)
      expect(after).toMatchObject({ labels: { zone: 'b' }, drained: true })
    },
  )
})

describe('labels in the settings of a node', () => {
  it("a node's configured labels override an operator's values at each start, and leave its other labels alone", async () => {
    const cluster = new TestCluster({ shards: 1 })
    const labels = { zone: 'a' }
    for (const machine of cluster.machines) machine.start(machine.name === 'n2' ? { labels } : {})
    await cluster.until('they run', () => cluster.machines.every(({ started }) => started))
    const machine = cluster.machine('n2')
    await known(cluster, machine, (node) => node.labels['zone'] === 'a')
    const { nodes } = await viewAt(cluster, { labels: { n2: { zone: 'b', host: 'h2' } } })
    expect(nodes.find(({ name }) => name === 'n2')?.labels).toEqual({ zone: 'b', host: 'h2' })
    machine.crash({ powerLoss: false })
    machine.start({ labels })
    const again = await known(cluster, machine, (node) => node.labels['zone'] === 'a')
    expect(again.labels).toEqual({ zone: 'a', host: 'h2' })
  })

  it("a node's label value takes the letter case that other nodes already use, so that it makes no extra zone", async () => {
    const cluster = new TestCluster({ shards: 1 })
    await cluster.formed()
    await viewAt(cluster, { labels: { n1: { zone: 'East' } } })
    const machine = cluster.machine('n2')
    machine.crash({ powerLoss: false })
    machine.start({ labels: { zone: 'east' } })
    const { labels } = await known(cluster, machine, (node) => node.labels['zone'] !== undefined)
    expect(labels).toEqual({ zone: 'East' })
  })

  it('labels that the cluster refuses are logged once, and the node keeps serving', async () => {
    const cluster = new TestCluster({ shards: 1 })
    await cluster.formed()
    const machine = cluster.machine('n2')
    machine.crash({ powerLoss: false })
    machine.start({ labels: { zone: 'a'.repeat(300) } })
    await cluster.until('it says so', () => machine.saw('labels_refused').length > 0)
    await cluster.run(30_000)
    expect(machine.saw('labels_refused')).toHaveLength(1)
    expect(machine.status()?.state).toBe('serving')
  })
})
