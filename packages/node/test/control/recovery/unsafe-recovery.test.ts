// Most copies are lost for good, and the last one goes on alone.
import { limits, type OperationAnswer } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { RecoveryRefusedError } from '../../../src/index.ts'
import { TestCluster } from '../../support/cluster.ts'
import { hosts, namesOf, settled } from '../../support/members.ts'
import { openDirectory } from '../../support/recovery.ts'
import { checkNothingIsLost, written } from '../../support/writers.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 240_000 })

const settings = { replaceAfterMs: 5_000 }

it('an unsafe recovery serves all data of the last copy, and the cluster makes new copies', async () => {
  const cluster = new TestCluster({ shards: 2, settings })
  await cluster.formed()
  const writers = await written(cluster, [1, 2])
  for (const group of [0, 1, 2]) await cluster.converged(group)
  for (const machine of cluster.machines) machine.crash({ powerLoss: true })
  const [last, ...lost] = cluster.machines
  if (last === undefined) throw new Error('unreachable')

  const recovery = await openDirectory(cluster, last, ['n2', 'n3'])
  expect(recovery.groups.map(({ group, obstacle, others }) => [group, obstacle, others])).toEqual(
    [0, 1, 2].map((group) => [group, null, []]),
  )
  const beganAt = cluster.time.nowMs
  await cluster.wait(recovery.carryOut([0, 1, 2]))
  // Near caches may still trust what the lost nodes have granted (rule 28).
  expect(cluster.time.nowMs - beganAt).toBeGreaterThanOrEqual(limits.nearWaitMs)
  last.crash({ powerLoss: true })

  last.start()
  for (const name of ['n4', 'n5']) cluster.join(name)
  for (const group of [0, 1, 2]) await settled(cluster, group, ['n1', 'n4', 'n5'])
  await checkNothingIsLost(cluster, writers)
  // No version that a lost write may have had is given away again.
  const client = await cluster.client('n1')
  await cluster.wait(client.open())
  expect(client.session?.version).toBeGreaterThan(4_294_967_296)

  for (const machine of lost) machine.start()
  await cluster.until('they are refused', () => lost.every(({ halted }) => halted !== null))
  expect(lost.map(({ halted }) => halted?.message)).toEqual(lost.map(() => expect.stringMatching(/removed/)))
})

it('an unsafe recovery returns a shard that lost its majority to a cluster that kept running', async () => {
  const cluster = new TestCluster({ names: ['n1', 'n2', 'n3', 'n4', 'n5'], shards: 1, settings })
  await cluster.formed()
  const writers = await written(cluster, [1])
  const [last, ...lost] = hosts(cluster, 1)
  if (last === undefined) throw new Error('unreachable')
  for (const machine of [last, ...lost]) machine.crash({ powerLoss: false })
  const recovery = await openDirectory(cluster, last, namesOf(lost))
  expect(recovery.groups.map(({ group }) => group)).toEqual([1])
  await cluster.wait(recovery.carryOut([1]))
  last.crash({ powerLoss: true })
  last.start()

  const operate = async (node: string): Promise<OperationAnswer> => {
    if (last.node === null) throw new Error('it does not run')
    return cluster.wait(last.node.operate({ do: 'remove', node, lost: true }), 60_000)
  }
  await cluster.until('it runs', () => last.started)
  // A node counts as heard for a while after its last word.
  await cluster.run(2 * limits.checkQuorumMs)
  for (const { name } of lost) expect(await operate(name)).toMatchObject({ ok: true })
  const others = namesOf(cluster.machines).filter((name) => !namesOf(lost).includes(name))
  await settled(cluster, 1, others)
  await checkNothingIsLost(cluster, writers)
  expect(await operate(others.find((name) => name !== last.name) ?? '')).toMatchObject({ code: 'UNSAFE' })
})

it('an unsafe recovery changes no group that still has a quorum, and refuses unknown node names', async () => {
  const cluster = new TestCluster({ shards: 1, settings })
  await cluster.formed()
  for (const machine of cluster.machines) machine.crash({ powerLoss: false })
  const [machine] = cluster.machines
  if (machine === undefined) throw new Error('unreachable')
  const recovery = await openDirectory(cluster, machine, ['n2'])
  expect(recovery.groups).toEqual([])
  await cluster.wait(recovery.close())
  for (const lost of ['n7', 'n1'])
    await expect(openDirectory(cluster, machine, [lost])).rejects.toBeInstanceOf(RecoveryRefusedError)
})
