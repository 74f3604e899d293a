// Nodes whose logs go beyond segment 2^21, from which on positions are no safe integers.
import { beginLogAt } from '@quorate/storage'
import { expect, it } from 'vitest'
import { TestCluster } from '../support/cluster.ts'
import { DATA, type Machine } from '../support/machine.ts'
import { valueIn, written } from '../support/test-client.ts'

const LONG = 2 ** 21

/** Restarts the machines, with logs that go on at `segment` unless they are further. */
async function restart(cluster: TestCluster, machines: readonly Machine[], segment = 0): Promise<void> {
  for (const machine of machines) {
    machine.crash({ powerLoss: true })
    beginLogAt(machine.disk.disk, DATA, segment)
    machine.start()
  }
  await cluster.until('they have started', () => machines.every(({ started }) => started))
}

/** Writes the value under the keys 0 to `count - 1`, and waits until all nodes have them in a checkpoint. */
async function write(cluster: TestCluster, count: number, value: string): Promise<void> {
  const client = await cluster.client((await cluster.served()).name)
  await cluster.wait(client.open())
  for (let key = 0; key < count; key += 1)
    expect(written(await cluster.wait(client.set(`${key}`, value)))).toBe(true)
  await cluster.converged()
  await cluster.until('all is in a checkpoint', () =>
    cluster.machines.every((one) => one.shard(1)?.checkpointIndex === one.shard(1)?.lastIndex),
  )
  await cluster.run(200)
}

it('a cluster that has crossed segment 2^21 restarts with its keys', async () => {
  const cluster = new TestCluster()
  await cluster.formed()
  await write(cluster, 1, 'before')
  await restart(cluster, cluster.machines, LONG - 4)
  const value = 'v'.repeat(40_000)
  await write(cluster, 8, value)
  // The hellos of the second start also list an earlier run with a long log.
  for (let start = 0; start < 2; start += 1) {
    await restart(cluster, cluster.machines)
    const reader = await cluster.client((await cluster.served()).name)
    for (let key = 0; key < 8; key += 1) expect(valueIn(await cluster.wait(reader.get(`${key}`)))).toBe(value)
  }
  for (const machine of cluster.machines) {
    expect(machine.status()?.log.lifetimeUsed).toBeCloseTo(LONG / 2 ** 32, 6)
  }
})

it.each([
  ['before segment 2^21', LONG - 4, 8, 40_000],
  ['one write ago, near the last segment', 2 ** 32 - 1_000, 1, 1],
])('a copy of a long log that was made %s gets RESTORED (rule 10)', async (_, segment, writes, bytes) => {
  const cluster = new TestCluster()
  await cluster.formed()
  const n3 = cluster.machine('n3')
  await restart(cluster, [n3], segment)
  await write(cluster, 1, 'before')
  const copy = n3.backup()
  await write(cluster, writes, 'v'.repeat(bytes))
  n3.crash({ powerLoss: false })
  n3.restore(copy)
  for (let start = 0; start < 3; start += 1) {
    n3.start()
    await cluster.until('it has halted', () => (n3.halted ?? n3.refused) !== null)
    expect(n3.halted ?? n3.refused).toMatchObject({ code: 'RESTORED' })
    n3.crash({ powerLoss: false })
  }
})
