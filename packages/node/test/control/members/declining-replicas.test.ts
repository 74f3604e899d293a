// Whole nodes replace a replica whose disk is full, or leave it where it is (rules 9 and 52).
import { expect, it, onTestFinished, vi } from 'vitest'
import { SpaceReporter } from '../../../src/control/members/space-reporter.ts'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { assign, hosts, namesOf, sendRequest, settled } from '../../support/members.ts'
import { written } from '../../support/test-client.ts'

const REPLACE_AFTER_MS = 2_000
/** The disk is measured, the report is sent and the planner runs once a second each. */
const PLANNED_MS = REPLACE_AFTER_MS + 3_000

const fill = ({ disk }: Machine): void => void (disk.capacityBytes = disk.usedBytes + 2 ** 21)

async function start(count: number) {
  const names = ['n1', 'n2', 'n3', 'n4'].slice(0, count)
  const cluster = new TestCluster({ names, settings: { replaceAfterMs: REPLACE_AFTER_MS } })
  const leader = await cluster.formed({ allowAdmin: true })
  await cluster.until('three nodes host the shard', () => hosts(cluster, 1).length === 3)
  const [full, other] = hosts(cluster, 1).filter((one) => one !== leader)
  const write = async () => {
    const client = await cluster.client((await cluster.served()).name)
    await cluster.wait(client.open())
    return cluster.wait(client.set('k', 'v'))
  }
  const view = async () =>
    (await cluster.wait((await cluster.client(leader.name)).operate({ do: 'view' }))).view
  return { cluster, full, other, write, view }
}

it('a declining replica is replaced after --replace-after, so that the shard survives the next failure', async () => {
  const { cluster, full, other, write } = await start(4)
  const before = namesOf(hosts(cluster, 1))
  fill(full)
  await cluster.until('it declines', () => full.shard(1)?.declining === true)
  await cluster.run(REPLACE_AFTER_MS - 100)
  expect(namesOf(hosts(cluster, 1))).toEqual(before)
  await settled(cluster, 1, namesOf(cluster.machines.filter((one) => one !== full)))
  other.crash({ powerLoss: false })
  expect(written(await write())).toBe(true)
})

it('on three nodes a declining replica stays, and a change that waits for it can be cancelled', async () => {
  const { cluster, full, write, view } = await start(3)
  fill(full)
  await cluster.run(PLANNED_MS)
  const waits = `shard 1 needs a node with space to replace ${full.name}`
  expect(await view()).toMatchObject({ underWay: [], next: [], waits })
  expect(written(await write())).toBe(true)
  const change = await assign(cluster, 1, [full.name])
  await cluster.run(1_000)
  await sendRequest(cluster, ({ node }) => node?.cancelMembershipChange(1, change))
  await settled(cluster, 1, ['n1', 'n2', 'n3'])
  expect(written(await write())).toBe(true)
})

it('if all disks are full, no replica declines entries or moves', async () => {
  const { cluster, view } = await start(4)
  const before = namesOf(hosts(cluster, 1))
  for (const machine of cluster.machines) fill(machine)
  await cluster.run(PLANNED_MS)
  expect(await view()).toMatchObject({ underWay: [], next: [], waits: null })
  expect(namesOf(hosts(cluster, 1).filter((one) => one.shard(1)?.declining !== true))).toEqual(before)
})

it('a node that has sent no space report replaces no declining replica', async () => {
  const tick = Reflect.get(SpaceReporter.prototype, 'tick')
  const { cluster, full, view } = await start(3)
  const ticks = vi.spyOn(SpaceReporter.prototype, 'tick')
  onTestFinished(() => void vi.restoreAllMocks())
  await cluster.until('each node has ticked', () => new Set(ticks.mock.contexts).size === 3)
  const reporting = new Set(ticks.mock.contexts)
  ticks.mockImplementation(function (this: SpaceReporter) {
    if (reporting.has(this)) tick.call(this)
  })
  for (const name of ['n4', 'n5']) cluster.join(name)
  await settled(cluster, 0, namesOf(cluster.machines))
  fill(full)
  await cluster.run(PLANNED_MS)
  expect(await view()).toMatchObject({ underWay: [], waits: expect.stringContaining('a node with space') })
})
