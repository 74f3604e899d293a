// Value files in whole nodes: when they begin, how their space comes back, and what damage to them does (rule 57).
import { VALUE_FILES_LEVEL } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import { type Machine, STATE } from '../../support/machine.ts'
import { settled } from '../../support/members.ts'
import { valueIn, written } from '../../support/test-client.ts'

const keys = Array.from({ length: 40 }, (_, at) => `k${at}`)
const valueOf = (key: string, version: number): string => `${key}@${version}`.padEnd(8_000, '.')
const filesOf = (machine: Machine): string[] =>
  machine.disk.paths().filter((path) => path.startsWith(`${STATE}/values/`))
const bytesOf = (machine: Machine): number =>
  filesOf(machine).reduce((sum, file) => sum + machine.disk.sizeOf(file), 0)

async function started(settings = {}) {
  const cluster = new TestCluster({ settings })
  const leader = await cluster.formed({ allowAdmin: true, memory: 1 })
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  const checkpointed = (machines = cluster.machines) =>
    cluster.until('all is in a checkpoint', () =>
      machines.every((one) => one.shard(1)?.checkpointIndex === leader.shard(1)?.lastIndex),
    )
  const write = async (version: number, machines = cluster.machines) => {
    for (const key of keys)
      expect(written(await cluster.wait(client.set(key, valueOf(key, version))))).toBe(true)
    await checkpointed(machines)
  }
  const expectValues = async (version: number) => {
    const reader = await cluster.client((await cluster.served()).name)
    for (const key of keys) expect(valueIn(await cluster.wait(reader.get(key)))).toBe(valueOf(key, version))
  }
  return { cluster, leader, client, write, expectValues }
}

it('an upgraded cluster writes value files only once its level is raised, and reads its older rows too', async () => {
  const { cluster, client, write, expectValues } = await started({ initialLevel: VALUE_FILES_LEVEL - 1 })
  await write(1)
  expect(cluster.machines.flatMap(filesOf)).toEqual([])
  await cluster.wait(client.operate({ do: 'change', change: { level: VALUE_FILES_LEVEL } }))
  await cluster.until('all have the level', () =>
    cluster.machines.every((one) => one.disk.disk.exists(`${STATE}/values`)),
  )
  await expectValues(1)
  await write(2)
  for (const machine of cluster.machines) expect(bytesOf(machine)).toBeGreaterThanOrEqual(keys.length * 8_000)
  await expectValues(2)
})

it('overwritten values free their space, and deleted ones do so without further writes', async () => {
  const { cluster, client, write, expectValues } = await started()
  for (let version = 0; version < 5; version += 1) await write(version)
  await cluster.until('the files are bounded', () =>
    cluster.machines.every((one) => bytesOf(one) < 2 * keys.length * 8_000),
  )
  await expectValues(4)
  for (const key of keys) await cluster.wait(client.del(key))
  await cluster.until('the space is free', () => cluster.machines.every((one) => bytesOf(one) <= 2 * 65_536))
})

it('a backup that outlasts collections has the values of its beginning', async () => {
  const { cluster, leader, client, write } = await started()
  await write(1)
  const before = filesOf(leader)
  const begun = await cluster.wait(
    client.copy({ type: 'begin', group: 1, slots: new Uint8Array(2_048).fill(0xff) }),
  )
  for (let version = 2; version < 5; version += 1) await write(version)
  const [follower] = cluster.followers()
  await cluster.until(
    'a follower has collected them',
    () => bytesOf(follower) < bytesOf(leader) - keys.length * 4_000,
  )
  const values: string[] = []
  for (let isLast = false; !isLast;) {
    const page = await cluster.wait(client.copy({ type: 'next', copy: begun.copy }))
    values.push(...page.entries.map(({ value }) => Buffer.from(value.subarray(1)).toString()))
    isLast = page.isLast
  }
  expect(values.toSorted()).toEqual(keys.map((key) => valueOf(key, 1)).toSorted())
  await cluster.wait(client.copy({ type: 'end', copy: begun.copy }))
  await cluster.until(
    'the leader has removed them too',
    () => before.filter((file) => filesOf(leader).includes(file)).length < before.length / 2,
  )
})

it.each([
  ['a flipped bit', (machine: Machine, file: string) => machine.disk.flipBits(file, 100, 1)],
  ['a truncated file', (machine: Machine, file: string) => machine.disk.truncate(file, 100)],
  ['a missing file', (machine: Machine, file: string) => machine.disk.lose(file)],
])('%s quarantines its replica, and the cluster replaces that by itself', async (_, damage) => {
  const { cluster, write, expectValues } = await started({ replaceAfterMs: 5_000 })
  await write(1)
  const machine = cluster.followers().find((one) => one !== cluster.leader(0))
  const before = machine.shard(1).incarnation
  machine.crash({ powerLoss: false })
  damage(machine, filesOf(machine)[0])
  machine.start()
  await cluster.until('it is found', () => machine.shard(1)?.state === 'condemned')
  await cluster.until(
    'it is another replica',
    () => machine.shard(1)?.state === 'live' && machine.shard(1).incarnation !== before,
    60_000,
  )
  await settled(cluster, 1, ['n1', 'n2', 'n3'])
  await cluster.converged()
  await expectValues(1)
  await cluster.until('the old files are gone', () => bytesOf(machine) <= 2 * 65_536)
})
