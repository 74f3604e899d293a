// Operations while something is in the way: other operators, elections, nodes that are alone or stop. Nothing that was said is lost, and
// no answer lies.
import type { ClusterView, Operation, OperationAnswer } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 240_000 })

const FIVE = ['n1', 'n2', 'n3', 'n4', 'n5']

async function started(options: ConstructorParameters<typeof TestCluster>[0]): Promise<TestCluster> {
  const cluster = new TestCluster(options)
  await cluster.formed({ allowAdmin: true })
  return cluster
}

async function requested(cluster: TestCluster, node: string, operation: Operation): Promise<OperationAnswer> {
  const client = await cluster.client(node)
  return cluster.wait(client.operate(operation), 60_000)
}

async function viewAt(cluster: TestCluster, node: string, operation?: Operation): Promise<ClusterView> {
  const answer = await requested(cluster, node, operation ?? { do: 'view' })
  if (!answer.ok || answer.view === null) throw new Error(JSON.stringify(answer))
  return answer.view
}

const codeOf = (answer: OperationAnswer): string => (answer.ok ? 'ok' : answer.code)

const labelled = (name: string): Operation => ({
  do: 'change',
  change: { labels: { [name]: { by: name } } },
})

describe('operators at the same time', () => {
  it('concurrent plan changes from several operators are all kept', async () => {
    const cluster = await started({ names: FIVE, shards: 1 })
    const clients = []
    for (const name of FIVE) clients.push(await cluster.client(name))
    const answers = clients.map((client, at) => client.operate(labelled(FIVE[at] ?? '')))
    for (const answer of answers) expect(codeOf(await cluster.wait(answer))).toBe('ok')
    const { nodes } = await viewAt(cluster, 'n1')
    expect(nodes.map(({ name, labels }) => labels['by'] === name)).toEqual(FIVE.map(() => true))
  })

  it('if two operators change the plan from the same basis, the second gets STALE', async () => {
    const cluster = await started({ shards: 1 })
    const { basis } = await viewAt(cluster, 'n1')
    const clients = [await cluster.client('n2'), await cluster.client('n3')]
    const answers = clients.map((client) => client.operate({ do: 'change', change: { copies: 5 }, basis }))
    const codes = []
    for (const answer of answers) codes.push(codeOf(await cluster.wait(answer)))
    expect(codes.toSorted()).toEqual(['STALE', 'ok'])
  })
})

describe('an operation', () => {
  it('an admin operation at an isolated node is refused with NO_LEADER in time', async () => {
    const cluster = await started({ names: FIVE, shards: 1 })
    cluster.join('n6')
    await cluster.until('n6 is in the map', () => cluster.machine('n6').status()?.nodes.length === 6)
    cluster.machine('n6').crash({ powerLoss: false })
    cluster.machine('n6').start({ allowAdmin: true })
    await cluster.until('it runs', () => cluster.machine('n6').started)
    for (const name of ['n6', 'n2']) {
      cluster.isolate(name)
      // By then it has given up the connections of all others.
      await cluster.run(8_000)
      expect(await requested(cluster, name, { do: 'view' })).toMatchObject({ ok: false, code: 'NO_LEADER' })
      cluster.heal()
      await cluster.run(2_000)
      expect(codeOf(await requested(cluster, name, { do: 'view' }))).toBe('ok')
    }
  })

  it('the answer to an admin operation matches its effect, even while the meta leader keeps changing', async () => {
    const cluster = await started({ names: FIVE, shards: 1 })
    const said = new Map<string, string>()
    for (let round = 0; round < 12; round += 1) {
      const leader = cluster.leader(0) as Machine
      const other = cluster.machines.find((one) => one !== leader) as Machine
      const client = await cluster.client(other.name)
      const label = `r${round}`
      const answer = client.operate({ do: 'change', change: { labels: { n1: { [label]: 'x' } } } })
      await cluster.run(round / 4)
      if (round % 2 === 0) leader.crash({ powerLoss: true })
      else cluster.isolate(leader.name)
      said.set(label, codeOf(await cluster.wait(answer, 60_000)))
      if (round % 2 === 0) leader.start({ allowAdmin: true })
      cluster.heal()
      await cluster.run(2_000)
      await cluster.served(0)
    }
    const { nodes } = await viewAt(cluster, 'n1')
    const labels = nodes.find(({ name }) => name === 'n1')?.labels ?? {}
    // The outcome of the others is unknown.
    const known = [...said].filter(([, code]) => code !== 'UNKNOWN')
    expect(known.map(([label]) => [label, label in labels])).toEqual(
      known.map(([label, code]) => [label, code === 'ok']),
    )
    expect([...said.values()]).toContain('ok')
    for (const code of said.values()) expect(['ok', 'UNKNOWN', 'NO_LEADER']).toContain(code)
  })

  it('an admin operation in flight halts no node when the receiving node or the meta leader stops', async () => {
    const cluster = await started({ shards: 1 })
    const codes: string[] = []
    for (const who of ['asked', 'decides']) {
      const leader = await cluster.served(0)
      const other = cluster.machines.find((one) => one !== leader) as Machine
      const client = await cluster.client(other.name)
      const answer = client.operate({ do: 'change', change: { movesAtOnce: 2 } })
      void answer.then((given) => codes.push(codeOf(given)))
      await cluster.run(0.3)
      const stopping = who === 'asked' ? other : leader
      await cluster.wait(stopping.stop())
      expect(stopping.saw('halted')).toEqual([])
      stopping.crash({ powerLoss: false })
      stopping.start({ allowAdmin: true })
      await cluster.run(6_000)
    }
    // The node that was asked is gone with its answer.
    expect(codes).toHaveLength(1)
    expect(['ok', 'UNKNOWN']).toContain(codes[0])
  })
})
