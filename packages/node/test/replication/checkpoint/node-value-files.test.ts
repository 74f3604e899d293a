// Value files in whole nodes: when they begin, how their space comes back, and what damage to them does (rule 57).
import { VALUE_FILES_LEVEL } from '@quorate/protocol'
import { ACCEPT_LOSS_FILE } from '@quorate/storage'
import { expect, it, onTestFinished, vi } from 'vitest'
import { SnapshotThrottle } from '../../../src/replication/checkpoint/snapshot-throttle.ts'
import { TestCluster } from '../../support/cluster.ts'
import { DATA, type Machine, STATE } from '../../support/machine.ts'
import { settled } from '../../support/members.ts'
import { openDirectory } from '../../support/recovery.ts'
import { serveBelowLevel } from '../../support/serve-below-level.ts'
import { valueIn, written } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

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
  serveBelowLevel()
  const { cluster, client, write, expectValues } = await started({
    initialLevel: VALUE_FILES_LEVEL - 1,
    levelMin: VALUE_FILES_LEVEL - 1,
  })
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

it('a snapshot that outlasts collections is whole', async () => {
  const { cluster, leader, write } = await started({ snapshotChunkBytes: 8_192 })
  const throttle = vi.spyOn(SnapshotThrottle.prototype, 'throttle').mockReturnValue(500)
  onTestFinished(() => throttle.mockRestore())
  const away = cluster.followers().find((one) => one !== cluster.leader(0))
  const others = cluster.machines.filter((one) => one !== away)
  const { lastIndex } = away.shard(1)
  away.crash({ powerLoss: false })
  await write(1, others)
  await cluster.until('the log was compacted', () => leader.shard(1).firstIndex > lastIndex + 1)
  const before = filesOf(leader)
  away.start()
  await cluster.until('rows are staged', () => away.states.rows(STATE).some(([, row]) => row.length > 8_000))
  for (let version = 2; version < 5; version += 1) await write(version, others)
  const follower = others.find((one) => one !== leader)
  await cluster.until('the follower has collected them', () => bytesOf(follower) < 2 * keys.length * 8_000)
  expect([away.saw('snapshot_installed'), filesOf(leader)]).toEqual([
    [],
    expect.arrayContaining(before.slice(-4)),
  ])
  throttle.mockReturnValue(0)
  await cluster.until('it is installed', () => away.saw('snapshot_installed').length === 1)
  await cluster.converged()
  await cluster.until('the leader has collected them too', () => bytesOf(leader) < 2 * keys.length * 8_000)
  expect(cluster.machines.flatMap((one) => one.saw('replica_condemned'))).toEqual([])
})

it('a collection that finds a damaged value quarantines its replica', async () => {
  const { cluster, client, write } = await started()
  await write(1)
  const machine = cluster.followers().find((one) => one !== cluster.leader(0))
  for (const file of filesOf(machine)) machine.disk.flipBits(file, 100, 1)
  // Every file keeps the value that the flipped bit is in, so a collection must copy it.
  const firstKeys = filesOf(machine).map(
    (file) => /k\d+(?=@)/.exec(Buffer.from(machine.disk.readFile(file)).toString())?.[0],
  )
  for (const key of keys) if (!firstKeys.includes(key)) await cluster.wait(client.del(key))
  await cluster.until('it is found', () => machine.saw('replica_condemned').length > 0)
  expect(machine.saw('replica_condemned')[0].reason).toMatch(
    /^the value at byte 0 of .*\.val fails its checksum$/,
  )
})

it.each([
  ['a flipped bit', (machine: Machine, file: string) => machine.disk.flipBits(file, 100, 1)],
  ['a truncated file', (machine: Machine, file: string) => machine.disk.truncate(file, 100)],
  ['a missing file', (machine: Machine, file: string) => machine.disk.lose(file)],
])('after %s, the cluster replaces the quarantined replica by itself', async (name, damage) => {
  const { cluster, write, expectValues } = await started({ replaceAfterMs: 5_000 })
  await write(1)
  const machine = cluster.followers().find((one) => one !== cluster.leader(0))
  const before = machine.shard(1).incarnation
  machine.crash({ powerLoss: false })
  const [file] = filesOf(machine)
  damage(machine, file)
  machine.start()
  if (name !== 'a flipped bit') {
    await cluster.until(
      'the start is refused for that file',
      () => machine.refused?.message.startsWith(file) === true,
    )
    machine.crash({ powerLoss: false })
    machine.disk.disk.create(`${DATA}/${ACCEPT_LOSS_FILE}`).close()
    machine.start()
  }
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

it('an unsafe recovery opens a directory that lacks a value file, and does not give up the replica that needs it', async () => {
  const { cluster, write } = await started()
  await write(1)
  await cluster.converged(0)
  for (const machine of cluster.machines) machine.crash({ powerLoss: false })
  const [last] = cluster.machines
  const [file] = filesOf(last)
  last.disk.disk.rename(file, `${DATA}/late`)
  const early = await openDirectory(cluster, last, ['n2', 'n3'])
  expect(early.groups.map(({ obstacle }) => obstacle)).toEqual([
    null,
    expect.stringContaining(`${file} is missing`),
  ])
  await cluster.wait(early.carryOut([0]))
  last.crash({ powerLoss: false })
  last.disk.disk.rename(`${DATA}/late`, file)
  last.start()
  await cluster.until('it has started', () => last.started)
  expect(last.saw('replica_condemned')).toEqual([])
})
