// What operators order, and what the cluster does about damage, while something else goes wrong: no shard is ever without a quorum.
import type { ClusterView, Operation, PlanChange } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import { type Machine, STATE } from '../../support/machine.ts'
import { hosts, isOpen, namesOf, settled } from '../../support/members.ts'
import { Writer } from '../../support/writer.ts'
import { checkNothingIsLost, written } from '../../support/writers.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 240_000 })

const FIVE = ['n1', 'n2', 'n3', 'n4', 'n5']
const settings = { replaceAfterMs: 5_000 }

async function started(options: ConstructorParameters<typeof TestCluster>[0]): Promise<TestCluster> {
  const cluster = new TestCluster({ ...options, settings: { ...settings, ...options?.settings } })
  await cluster.formed({ allowAdmin: true })
  return cluster
}

async function viewAt(cluster: TestCluster, node: string, operation?: Operation): Promise<ClusterView> {
  const client = await cluster.client(node)
  const answer = await cluster.wait(client.operate(operation ?? { do: 'view' }), 60_000)
  if (!answer.ok || answer.view === null) throw new Error(JSON.stringify(answer))
  return answer.view
}

const viewless = async (cluster: TestCluster, operation: Operation): Promise<void> => {
  const client = await cluster.client('n1')
  expect(await cluster.wait(client.operate(operation))).toEqual({ ok: true, view: null })
}

const change = (cluster: TestCluster, node: string, given: PlanChange): Promise<ClusterView> =>
  viewAt(cluster, node, { do: 'change', change: given })

/** Flips a bit in a row of the group on that machine's disk. */
function rot(machine: Machine, group: number): void {
  const rows = machine.states.rows(STATE)
  const [key, sealed] = rows.findLast(([each]) => Buffer.from(each).readUInt32BE(0) === group) ?? []
  if (key === undefined || sealed === undefined) throw new Error(`no row of group ${group}`)
  const damaged = Uint8Array.from(sealed)
  damaged[damaged.length - 1] = (damaged.at(-1) ?? 0) ^ 1
  machine.states.tamper(STATE, key, damaged)
}

/** Returns a node that leads neither this group nor the meta group. */
function spare(cluster: TestCluster, group: number): Machine {
  const found = cluster.followers(group).find((one) => one !== cluster.leader(0))
  if (found === undefined) throw new Error('every node leads something')
  return found
}

const incarnationAt = (machine: Machine, group: number): number => machine.shard(group)?.incarnation ?? 0

describe('a replica that is damaged', () => {
  it.each([1, 0])(
    'a damaged replica of group %i is recreated once on its own node if there is no other node',
    async (group) => {
      const cluster = await started({ shards: 2, settings: { scrubMs: 2_000 } })
      const writers = await written(cluster, [1, 2])
      const machine = spare(cluster, group)
      const before = incarnationAt(machine, group)
      // Otherwise the next checkpoint may write the row anew.
      for (const writer of writers) await writer.stop()
      await cluster.run(2_000)
      rot(machine, group)
      await cluster.until('it is found', () => machine.saw('replica_condemned').length > 0, 30_000)
      for (const writer of writers) writer.start()
      await cluster.until(
        'it is another replica',
        () => machine.shard(group)?.state === 'live' && incarnationAt(machine, group) !== before,
        60_000,
      )
      await settled(cluster, group, ['n1', 'n2', 'n3'])
      const renewed = incarnationAt(machine, group)
      await cluster.run(10_000)
      expect([incarnationAt(machine, group), isOpen(cluster, group)]).toEqual([renewed, false])
      expect(cluster.machines.flatMap((one) => one.saw('replica_condemned'))).toHaveLength(1)
      await checkNothingIsLost(cluster, writers)
    },
  )
})

describe('copies', () => {
  it('the number of copies changes from 3 to 5, 3, 1 and 3 under load, without losing a write', async () => {
    const cluster = await started({ names: FIVE, shards: 4 })
    const groups = [1, 2, 3, 4]
    const writers = await written(cluster, groups)
    for (const copies of [5, 3, 1, 3] as const) {
      await change(cluster, 'n2', { copies })
      await cluster.until(
        `there are ${copies} copies`,
        () => groups.every((group) => hosts(cluster, group).length === copies && !isOpen(cluster, group)),
        60_000,
      )
      for (const writer of writers) await writer.more(5)
    }
    await checkNothingIsLost(cluster, writers)
    expect(cluster.machines.flatMap((one) => one.saw('replica_condemned'))).toEqual([])
  })
})

describe('the plan', () => {
  it('a new meta member gets the plan in a snapshot, and uses it when it becomes leader', async () => {
    const cluster = await started({ names: FIVE.slice(0, 4), shards: 2 })
    const labels = { n1: { zone: 'a' } }
    await change(cluster, 'n1', { copies: 5, labels, movesAtOnce: 7 })
    const planned = cluster.leader(0)?.shard(0)?.lastIndex ?? 0
    const coming = cluster.machines.find((one) => one.shard(0) === null)
    const going = spare(cluster, 0)
    if (coming === undefined) throw new Error('all host the meta group')
    // The log that has the plan is deleted.
    const writers = [1, 2].map((group) => new Writer(cluster, group, { valueBytes: 8_192 }))
    for (const writer of writers) writer.start()
    await cluster.until(
      'the log begins later',
      () => (cluster.leader(0)?.shard(0)?.firstIndex ?? 0) > planned,
      60_000,
    )
    await change(cluster, 'n1', { drain: [going.name] })
    await cluster.until('it is a member', () => !isOpen(cluster, 0) && coming.shard(0)?.state === 'live')
    await viewless(cluster, { do: 'transfer', group: 0, to: coming.name })
    await cluster.until('it leads', () => cluster.leader(0) === coming)
    const view = await viewAt(cluster, going.name)
    expect(view).toMatchObject({ decidedBy: coming.name, copies: 5, movesAtOnce: 7 })
    expect(view.nodes.find(({ name }) => name === 'n1')?.labels).toEqual({ zone: 'a' })
    await checkNothingIsLost(cluster, writers)
  })
})

describe('a drained node', () => {
  it('a drained node that leads the meta group also gives up its meta replica', async () => {
    const cluster = await started({ names: FIVE.slice(0, 4), shards: 2 })
    const leader = (await cluster.served(0)).name
    await change(cluster, 'n1', { drain: [leader] })
    const rest = FIVE.slice(0, 4).filter((name) => name !== leader)
    for (const group of [0, 1, 2]) await settled(cluster, group, rest)
    expect((await viewAt(cluster, leader)).nodes.find(({ name }) => name === leader)).toMatchObject({
      drained: true,
      replicas: 0,
      hostsMeta: false,
      state: 'up',
    })
  })

  it('a dead node can be drained and removed even if automatic replacement is off', async () => {
    const cluster = await started({ names: FIVE.slice(0, 4), shards: 2, settings: { replaceAfterMs: 0 } })
    const dead = spare(cluster, 1)
    dead.crash({ powerLoss: true })
    const rest = FIVE.slice(0, 4).filter((name) => name !== dead.name)
    const [requested = ''] = rest
    await cluster.run(1_000)
    await change(cluster, requested, { drain: [dead.name] })
    for (const group of [0, 1, 2]) await settled(cluster, group, rest)
    const { nodes } = await viewAt(cluster, requested, { do: 'remove', node: dead.name })
    expect(nodes.map(({ name }) => name).toSorted()).toEqual(rest)
  })

  it('draining one of three nodes waits for a fourth node, and reports that it is waiting', async () => {
    const cluster = await started({ shards: 2 })
    const view = await change(cluster, 'n1', { drain: ['n3'] })
    expect(view.waits).toMatch(/n3 cannot be drained/)
    await cluster.run(5_000)
    expect(namesOf(hosts(cluster, 1))).toEqual(['n1', 'n2', 'n3'])
    cluster.join('n4')
    for (const group of [0, 1, 2]) await settled(cluster, group, ['n1', 'n2', 'n4'])
  })
})

describe('nodes that the meta leader cannot hear', () => {
  it('a node keeps its replicas if only the meta leader cannot hear it, and is replaced if no node can', async () => {
    const cluster = await started({ names: FIVE, shards: 3 })
    const leader = (await cluster.served(0)).name
    const other = cluster.machines.find(({ name }) => name !== leader)?.name ?? ''
    const epoch = (): number => cluster.machine(leader).status()?.mapEpoch ?? 0
    await cluster.run(3_000)
    const before = epoch()
    cluster.hub.partition((from, to) => [leader, other].every((name) => [from, to].includes(name)))
    await cluster.run(20_000)
    expect([epoch(), cluster.leader(0)?.name]).toEqual([before, leader])
    const view = await viewAt(cluster, leader)
    expect(view.nodes.find(({ name }) => name === other)?.state).toBe('silent')
    cluster.machine(other).crash({ powerLoss: false })
    const rest = FIVE.filter((name) => name !== other)
    await cluster.until('others have all it had', () =>
      [1, 2, 3].every((group) => !isOpen(cluster, group) && hosts(cluster, group).length === 3),
    )
    expect(namesOf(hosts(cluster, 1)).every((name) => rest.includes(name))).toBe(true)
  })
})
