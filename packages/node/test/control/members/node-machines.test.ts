// Several nodes on each of three machines: no map ever puts two copies of a group on one machine while another machine could take one.
import { META_GROUP } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import type { NodeOptions } from '../../../src/index.ts'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 240_000 })

const SHARDS = 2
const settings = { replaceAfterMs: 2_000 }
/** Listed machine by machine, as people do. The node `1b` is the second on machine 1. */
const names = ['1a', '1b', '2a', '2b', '3a', '3b']
const machineOf = (name: string): string => `m${name[0]}`
const peerOf = (name: string): string => `${machineOf(name)}:${name.endsWith('a') ? 7501 : 7502}`

const votersOf = (cluster: TestCluster): (readonly string[])[] =>
  Array.from({ length: SHARDS + 1 }, (_, group) => cluster.leader(group)?.shard(group)?.voters ?? [])

/** True once each group has three voters on these machines, and each of their nodes has a copy of a shard. */
function isSpread(cluster: TestCluster, machines: number): boolean {
  const voters = votersOf(cluster)
  const live = cluster.machines.filter(({ started }) => started).map(({ name }) => name)
  return (
    voters.every((some) => some.length === 3 && some.every((name) => live.includes(name))) &&
    voters.every((some) => new Set(some.map(machineOf)).size === machines) &&
    live.every((name) => voters.some((some, group) => group !== META_GROUP && some.includes(name)))
  )
}

/** Waits until the copies are spread. Returns the voters of each settled group that had two on one machine on the way. */
async function sharingUntilSpread(cluster: TestCluster): Promise<string[]> {
  const shared = new Set<string>()
  await cluster.time.run(
    30_000,
    () => {
      // During a move, the voters are those from before and after it together.
      for (const some of votersOf(cluster))
        if (some.length % 2 === 1 && new Set(some.map(machineOf)).size < some.length) shared.add(some.join())
      return isSpread(cluster, 3)
    },
    50,
  )
  expect(isSpread(cluster, 3), cluster.describe()).toBe(true)
  return [...shared]
}

const warnings = ({ machines }: TestCluster) => machines.flatMap((node) => node.saw('copies_share_machine'))

it('nodes at one address share a shard only while a machine is lost, and that is logged', async () => {
  const cluster = new TestCluster({ names, shards: SHARDS, settings })
  const bootstrap = names.map((name) => ({ name, address: peerOf(name) }))
  const start = (node: Machine): void => node.start({ peerListen: peerOf(node.name), bootstrap })
  cluster.machines.forEach(start)
  expect(await sharingUntilSpread(cluster)).toEqual([])
  expect(warnings(cluster)).toEqual([])

  const lost = cluster.machines.filter(({ name }) => machineOf(name) === 'm3')
  for (const node of lost) node.crash({ powerLoss: true })
  const hasWarned = (): boolean => warnings(cluster).length > SHARDS
  expect(await cluster.time.run(30_000, () => hasWarned() && isSpread(cluster, 2), 100)).toBe(true)
  expect(warnings(cluster)).toContainEqual({
    code: 'copies_share_machine',
    group: 1,
    machine: expect.stringMatching(/^m[12]$/) as string,
    nodes: [expect.stringMatching(/a$/), expect.stringMatching(/b$/)],
  })

  lost.forEach(start)
  expect(await cluster.time.run(60_000, () => isSpread(cluster, 3), 100)).toBe(true)
})

it('containers with their own addresses but the same host label never share a shard', async () => {
  const cluster = new TestCluster({
    names: names.filter((name) => name.endsWith('a')),
    shards: SHARDS,
    settings,
  })
  const labelled = ({ name }: Machine): Partial<NodeOptions> => ({ labels: { host: machineOf(name) } })
  cluster.machines.push(...names.filter((name) => name.endsWith('b')).map((name) => cluster.extra(name)))
  for (const node of cluster.machines) node.start(labelled(node))
  expect(await sharingUntilSpread(cluster)).toEqual([])
})
