// Leaders return to the nodes that the plan prefers, stay there, and go elsewhere while those nodes cannot lead.
import type { OperationAnswer, PlanChange } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import { Writer } from '../../support/writer.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 120_000 })

/** With this interval, a node receives leaders after 1 s of load reports, and keeps a leadership for 1 s. */
const settings = { balanceLeadersMs: 50 }
const inZoneA = (...names: readonly string[]): PlanChange => ({
  labels: Object.fromEntries(names.map((name) => [name, { zone: 'a' }])),
  preferLeaders: { zone: 'a' },
})

async function change(cluster: TestCluster, given: PlanChange): Promise<OperationAnswer> {
  const client = await cluster.client('n1')
  return cluster.wait(client.operate({ do: 'change', change: given }))
}

const leaders = (cluster: TestCluster): string[] =>
  Array.from({ length: cluster.options.shards }, (_, at) => cluster.leader(at + 1)?.name ?? 'none')
const terms = (cluster: TestCluster): unknown =>
  cluster
    .machine('n1')
    .status()
    ?.shards.map(({ term }) => term)

const ledBy = (cluster: TestCluster, name: string): Promise<void> =>
  cluster.until(`${name} leads all shards`, () => leaders(cluster).every((leader) => leader === name), 30_000)
const ledWithout = (cluster: TestCluster, name: string): Promise<void> =>
  cluster.until(`other nodes than ${name} lead`, () =>
    leaders(cluster).every((leader) => leader !== name && leader !== 'none'),
  )

async function preferring(name: string, shards = 2): Promise<TestCluster> {
  const cluster = new TestCluster({ shards, settings })
  await cluster.formed({ allowAdmin: true })
  expect(await change(cluster, { ...inZoneA(name), leaders: 'even' })).toMatchObject({
    view: { preferLeaders: { zone: 'a' } },
  })
  await ledBy(cluster, name)
  return cluster
}

it('leaders return to the preferred node after a restart, a stall and a partition, and then stay', async () => {
  const cluster = await preferring('n3')
  const preferred = cluster.machine('n3')
  const faults: readonly (readonly [begin: () => void, end: () => void])[] = [
    [() => preferred.crash({ powerLoss: true }), () => preferred.start()],
    [() => preferred.process.pause(), () => preferred.process.resume()],
    [() => cluster.isolate('n3'), () => cluster.heal()],
  ]
  for (const [begin, end] of faults) {
    begin()
    await ledWithout(cluster, 'n3')
    end()
    await ledBy(cluster, 'n3')
  }
  const before = terms(cluster)
  await cluster.run(3_000)
  expect(terms(cluster)).toEqual(before)

  expect(await change(cluster, { preferLeaders: null })).not.toHaveProperty('view.preferLeaders')
  await cluster.until('the leaders are spread', () => new Set([...leaders(cluster), 'none']).size === 3)
})

it('a leader returns under load to a preferred node that is farther away than the majority', async () => {
  const cluster = new TestCluster({ settings: { balanceLeadersMs: 100 } })
  const { name: first } = await cluster.formed({ allowAdmin: true })
  const far = first === 'n3' ? 'n2' : 'n3'
  cluster.hub.setFault((from, to) => [from === far || to === far ? 15 : 0.2])
  const writer = new Writer(cluster, 1, { pauseMs: 15 })
  writer.start()
  await change(cluster, inZoneA(far))
  await cluster.until('the far node leads', () => leaders(cluster)[0] === far, 4_000)
  await writer.stop()
  expect(await cluster.wait(writer.lost())).toEqual([])
})

it('leaders stay away from a preferred node while it is drained or short of disk', async () => {
  const cluster = await preferring('n3', 1)
  const { disk } = cluster.machine('n3')
  const { capacityBytes } = disk
  const staysAway = async (): Promise<void> => {
    await ledWithout(cluster, 'n3')
    const before = terms(cluster)
    await cluster.run(2_500)
    expect(terms(cluster)).toEqual(before)
  }
  await change(cluster, { drain: ['n3'] })
  await staysAway()
  await change(cluster, { undrain: ['n3'] })
  await ledBy(cluster, 'n3')
  await cluster.fill(disk)
  await staysAway()
  disk.capacityBytes = capacityBytes
  await ledBy(cluster, 'n3')
})

it.each(['n1', 'n2'])(
  'a stopping node hands its leaders to %s if that node is preferred too',
  async (name) => {
    const cluster = await preferring('n3', 1)
    await change(cluster, inZoneA(name))
    // Only a node that has run for 30 s counts as a good successor.
    await cluster.run(30_000)
    await cluster.wait(cluster.machine('n3').stop())
    expect((await cluster.served()).name).toBe(name)
  },
)
