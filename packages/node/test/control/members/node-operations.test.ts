// What operators say, at any node: the one that leads the meta group decides, and keeps it whoever leads next.
import { type ClusterView, type Operation, type OperationAnswer, tokenHash } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import { equal, hosts, settled } from '../../support/members.ts'
import { Writer } from '../../support/writer.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 240_000 })

const FOUR = ['n1', 'n2', 'n3', 'n4']

async function started(options: ConstructorParameters<typeof TestCluster>[0]): Promise<TestCluster> {
  const cluster = new TestCluster(options)
  await cluster.formed({ allowAdmin: true })
  return cluster
}

async function operate(cluster: TestCluster, node: string, operation: Operation): Promise<OperationAnswer> {
  const client = await cluster.client(node)
  return cluster.wait(client.operate(operation), 60_000)
}

async function viewAt(cluster: TestCluster, node: string, change?: Operation): Promise<ClusterView> {
  const answer = await operate(cluster, node, change ?? { do: 'view' })
  if (!answer.ok || answer.view === null) throw new Error(JSON.stringify(answer))
  return answer.view
}

describe('an operation', () => {
  it('an admin operation is decided by the meta leader, whichever node receives it', async () => {
    const cluster = await started({ names: FOUR, shards: 2 })
    const leader = cluster.leader(0)?.name
    for (const node of FOUR)
      expect(await viewAt(cluster, node)).toMatchObject({ decidedBy: leader, copies: 3 })
    const paused = await viewAt(cluster, 'n4', { do: 'change', change: { paused: true } })
    expect(paused.paused).toBe(true)
    expect((await viewAt(cluster, 'n1')).paused).toBe(true)
  })

  it('a plan change survives the crash of the meta leader and a restart of all nodes', async () => {
    const cluster = await started({ shards: 1 })
    const labels = { n2: { zone: 'a' } }
    await viewAt(cluster, 'n3', { do: 'change', change: { copies: 5, labels } })
    const seen = async (node: string): Promise<void> => {
      const view = await viewAt(cluster, node)
      expect(view.copies).toBe(5)
      expect(view.nodes.find(({ name }) => name === 'n2')?.labels).toEqual({ zone: 'a' })
    }
    const leader = cluster.leader(0)
    leader?.crash({ powerLoss: true })
    const [other] = cluster.machines.filter((one) => one !== leader)
    await seen(other?.name ?? '')
    leader?.start({ allowAdmin: true })
    await cluster.run(2_000)
    for (const machine of cluster.machines) machine.crash({ powerLoss: true })
    cluster.start({ allowAdmin: true })
    await cluster.served(0)
    await seen('n1')
  })

  it('an admin operation that is invalid or based on an outdated view changes nothing and returns an error code', async () => {
    const cluster = await started({ shards: 1 })
    const before = await viewAt(cluster, 'n1')
    const codes = async (...operations: readonly unknown[]): Promise<string[]> => {
      const answers = []
      for (const one of operations) answers.push(await operate(cluster, 'n2', one as Operation))
      return answers.map((one) => (one.ok ? 'ok' : one.code))
    }
    expect(
      await codes(
        null,
        { do: 'dance' },
        { do: 'who', group: 0 },
        { do: 'change', change: { copies: 2 } },
        { do: 'change', change: { colour: 'red' } },
        { do: 'change', change: { drain: 'n1' } },
        { do: 'change', change: { drain: ['n9'] } },
        { do: 'change', change: { drain: ['n1', 'n2', 'n3'] } },
        { do: 'change', change: { moves: [{ group: 7, nodes: ['n1'] }] } },
        { do: 'change', change: { moves: [{ group: 1, nodes: ['n1', 'n1'] }] } },
        { do: 'remove', node: 'n9' },
        { do: 'remove', node: 'n2' },
        { do: 'transfer', group: 9 },
        { do: 'transfer', group: 1, to: 'n9' },
      ),
    ).toEqual([
      'BAD_REQUEST',
      'BAD_REQUEST',
      'BAD_REQUEST',
      'BAD_REQUEST',
      'BAD_REQUEST',
      'BAD_REQUEST',
      'UNKNOWN_NODE',
      'UNSAFE',
      'UNKNOWN_SHARD',
      'BAD_REQUEST',
      'UNKNOWN_NODE',
      'UNSAFE',
      'UNKNOWN_SHARD',
      'UNKNOWN_NODE',
    ])
    expect(await viewAt(cluster, 'n1')).toEqual(before)
    const changed = { do: 'change', change: { paused: true }, basis: before.basis } as const
    expect(await codes(changed, changed)).toEqual(['ok', 'STALE'])
  })

  it('a node that has just started forwards an admin operation as soon as it reaches a peer', async () => {
    const cluster = await started({ shards: 1 })
    const machine = cluster.machines.find((one) => one !== cluster.leader(0)) ?? cluster.machine('n1')
    machine.crash({ powerLoss: false })
    // Otherwise the node may reach its peers before the test sees that it has started.
    cluster.isolate(machine.name)
    machine.start()
    await cluster.until('it runs', () => machine.started)
    const requested = machine.node?.operate({ do: 'view' }) ?? Promise.reject(new Error('it does not run'))
    cluster.heal()
    expect(await cluster.wait(requested)).toMatchObject({ ok: true, view: { copies: 3 } })
  })

  it('a lower maxBytes is refused as UNSAFE if a shard has no leader to forecast its evictions', async () => {
    const cluster = await started({ names: FOUR, shards: 4 })
    const replicasOf = (group: number): readonly string[] => hosts(cluster, group).map(({ name }) => name)
    const outside = FOUR.find((name) => !replicasOf(0).includes(name)) ?? ''
    const [partner = ''] = replicasOf(0).filter((name) =>
      [1, 2, 3, 4].some((group) => replicasOf(group).includes(name) && replicasOf(group).includes(outside)),
    )
    for (const name of [outside, partner]) cluster.machine(name).crash({ powerLoss: false })
    const lost = [1, 2, 3, 4].filter((group) => replicasOf(group).length < 2)
    await cluster.until('a shard has no leader', () => lost.some((group) => cluster.leader(group) === null))
    await cluster.served(0)
    for (const { name, node } of cluster.machines) {
      if (node === null || name === outside || name === partner) continue
      const change = { do: 'change', change: { maxBytes: 1_000_000 } } as const
      expect(await cluster.wait(node.operate(change), 60_000)).toMatchObject({ ok: false, code: 'UNSAFE' })
    }
  })

  it('an admin operation from another machine is refused unless the node allows remote administration', async () => {
    const cluster = new TestCluster({ shards: 1 })
    await cluster.formed()
    const refused = { ok: false, code: 'NOT_ALLOWED' }
    expect(await operate(cluster, 'n1', { do: 'view' })).toMatchObject(refused)
    expect(await operate(cluster, 'n1', { do: 'change', change: { paused: true } })).toMatchObject(refused)
  })

  it('a view-only operation is answered for any caller, but reveals no tokens', async () => {
    const cluster = new TestCluster({ shards: 1 })
    await cluster.formed()
    const token = { name: 'web', hash: tokenHash('secret'), rights: ['read' as const], prefixes: [] }
    const added = cluster.machine('n1').node?.operate({ do: 'change', change: { tokens: { add: [token] } } })
    expect(await cluster.wait(added ?? Promise.reject(new Error('it does not run')))).toMatchObject({
      ok: true,
      view: { tokens: [{ name: 'web' }] },
    })
    const seen = await viewAt(cluster, 'n2', { do: 'view', onlyLooks: true })
    expect(seen).toMatchObject({ copies: 3, onlyLooks: expect.stringContaining('--allow-admin') })
    expect(seen).not.toHaveProperty('tokens')
    const preview = { do: 'view', onlyLooks: true, change: { paused: true } } as const
    expect(await viewAt(cluster, 'n2', preview)).toMatchObject({ paused: true })
    expect((await viewAt(cluster, 'n2', { do: 'view', onlyLooks: true })).paused).toBe(false)
    // What is said of a token that is not there tells which ones are.
    const viewRequest = { do: 'view', onlyLooks: true, change: { tokens: { revoke: ['web'] } } } as const
    expect(await operate(cluster, 'n2', viewRequest)).toMatchObject({ ok: false, code: 'NOT_ALLOWED' })
  })

  it('after a token is added, the node knows its name, its rights and when it was last used', async () => {
    const cluster = await started({ shards: 1 })
    const { node } = cluster.machine('n1')
    if (node === null) throw new Error('it does not run')
    const token = (name: string, prefixes: readonly string[]) =>
      ({ name, hash: tokenHash(`secret of ${name}`), rights: ['read'], prefixes }) as const
    const add = [token('web', []), token('part', ['p:'])]
    await viewAt(cluster, 'n1', { do: 'change', change: { tokens: { add } } })
    expect([node.tokenName('secret of web'), node.tokenName('?')]).toEqual(['web', null])
    const may = (name: string) =>
      ([undefined, 'read', 'admin'] as const).map((right) => node.admits(`secret of ${name}`, right))
    expect(may('web')).toEqual([true, true, false])
    // For all keys, which is not what it may read.
    expect(may('part')).toEqual([true, false, false])
    expect(node.admits(undefined, 'admin'), 'nobody needs one here').toBe(true)
    await cluster.run(5_000)
    expect(node.admits('secret of web')).toBe(true)
    const client = await cluster.client('n1')
    const { tokens } = await cluster.wait(client.status())
    expect(tokens?.used).toEqual([
      { name: 'web', usedMsAgo: expect.closeTo(0, -2) },
      { name: 'part', usedMsAgo: expect.closeTo(5_000, -2) },
    ])
    expect(tokens?.required).toBe(false)
    expect(tokens?.knownMs).toBeGreaterThanOrEqual(5_000)
    expect(node.clients().at(-1)).toMatchObject({ token: null, underWay: 0, done: 0 })
  })

  it("a transfer operation moves a shard's leadership to the named node", async () => {
    const cluster = await started({ shards: 2 })
    const leader = await cluster.served(2)
    const heir = cluster.machines.find((one) => one !== leader)?.name ?? ''
    expect(await operate(cluster, 'n1', { do: 'transfer', group: 2, to: heir })).toEqual({
      ok: true,
      view: null,
    })
    await cluster.until('it leads', () => cluster.leader(2)?.name === heir)
  })
})

describe('a node that is drained', () => {
  it('a drained node gives up all replicas under load and can be removed, or gets its share back when undrained', async () => {
    const cluster = await started({
      names: FOUR,
      shards: 4,
      settings: { replaceAfterMs: 60_000 },
    })
    const writers = [1, 2, 3, 4].map((group) => new Writer(cluster, group))
    for (const writer of writers) writer.start()
    const preview = await viewAt(cluster, 'n1', { do: 'view', change: { drain: ['n2'] } })
    expect(preview.next.map(({ going }) => going)).toEqual([['n2'], ['n2'], ['n2']])
    await viewAt(cluster, 'n1', { do: 'change', change: { drain: ['n2'] } })
    const rest = ['n1', 'n3', 'n4']
    for (const group of [0, 1, 2, 3, 4]) await settled(cluster, group, rest)
    await viewAt(cluster, 'n1', { do: 'change', change: { undrain: ['n2'] } })
    await cluster.until('it hosts its share', () => {
      const shards = cluster.machine('n2').status()?.shards ?? []
      return shards.filter(({ group }) => group !== 0).length === 3
    })
    await viewAt(cluster, 'n3', { do: 'change', change: { drain: ['n2'] } })
    for (const group of [0, 1, 2, 3, 4]) await settled(cluster, group, rest)
    await viewAt(cluster, 'n3', { do: 'remove', node: 'n2' })
    await cluster.until('it has left', () => cluster.machine('n2').halted !== null)
    for (const writer of writers) {
      await writer.more(10)
      await writer.stop()
      await cluster.served(writer.group)
      expect(await writer.lost()).toEqual([])
      await equal(cluster, writer.group)
    }
    expect(hosts(cluster, 1).map(({ name }) => name)).not.toContain('n2')
  })
})
