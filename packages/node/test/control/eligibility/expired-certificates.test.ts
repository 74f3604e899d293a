// A node whose certificate has expired keeps its links and its replicas, but leads only if no other node can.
import assert from 'node:assert/strict'
import { expect, it, vi } from 'vitest'
import type { NodeCertificate } from '../../../src/lifecycle/certificate-monitor.ts'
import { NodeDeps } from '../../../src/lifecycle/node-deps.ts'
import { TestCertificate } from '../../support/certificate.ts'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'

/** Forms a cluster whose nodes have certificates, and prefers the shard's leader, so that balancing would return the shard to it. */
async function certified() {
  const cluster = new TestCluster({ settings: { balanceLeadersMs: 50, replaceAfterMs: 2_000 } })
  const identity = vi.spyOn(NodeDeps.prototype, 'identity')
  const leader = await cluster.formed({ allowAdmin: true })
  const nodes = new Map((identity.mock.contexts as NodeDeps[]).map((deps) => [deps.options.name, deps]))
  identity.mockRestore()
  for (const { options } of nodes.values())
    (options.certificates as NodeCertificate[]).push({
      between: 'clients',
      credentials: new TestCertificate(),
    })
  const depsOf = ({ name }: Machine): NodeDeps => nodes.get(name) ?? assert.fail(`${name} has not started`)
  const certificateOf = (machine: Machine) =>
    depsOf(machine).options.certificates[0]?.credentials as TestCertificate
  const client = await cluster.client(leader.name)
  const change = { labels: { [leader.name]: { zone: 'a' } }, preferLeaders: { zone: 'a' } }
  expect(await cluster.wait(client.operate({ do: 'change', change }))).toMatchObject({ ok: true })
  const [second, third] = cluster.followers() as [Machine, Machine]
  return { cluster, leader, second, third, client, depsOf, certificateOf }
}

const failing = ({ node }: Machine): string[] =>
  (node?.readiness() ?? []).flatMap(({ ok, name, detail }) => (ok ? [] : `${name}: ${detail}`))

const handsOver = (cluster: TestCluster, from: Machine): Promise<void> =>
  cluster.until(
    'other nodes lead',
    () => [0, 1].every((group) => (cluster.leader(group) ?? from) !== from),
    5_000,
  )

/** Returns the number of terms that the shard and the meta group begin within `ms`. */
async function termsWithin(cluster: TestCluster, ms: number): Promise<number> {
  const sum = (): number =>
    Number(cluster.machine('n1').shard(0)?.term) + Number(cluster.machine('n1').shard(1)?.term)
  const before = sum()
  await cluster.run(ms)
  return sum() - before
}

it('an expired leader hands over, is not ready, and leads again only after its renewal', async () => {
  const { cluster, leader, client, certificateOf } = await certified()
  certificateOf(leader).daysLeft = -1
  await handsOver(cluster, leader)
  expect(await termsWithin(cluster, 3_000)).toBe(0)
  expect(failing(leader)).toEqual(['certificate: expired: clients cannot open new connections'])
  expect(await cluster.wait(client.operate({ do: 'transfer', group: 1, to: leader.name }))).toMatchObject({
    code: 'UNSAFE',
    message: `${leader.name} is not eligible to lead right now: its certificate has expired`,
  })
  expect(await cluster.wait(client.operate({ do: 'view' }))).toMatchObject({
    view: { nodes: [{ state: 'up' }, { state: 'up' }, { state: 'up' }] },
  })

  certificateOf(leader).renewedDays = 397
  await cluster.until('the preferred node leads again', () => cluster.leader() === leader, 5_000)
  expect(failing(leader)).toEqual([])
})

it('if all certificates expire together, the leader serves its connections until one is renewed', async () => {
  const { cluster, leader, second, third, client, certificateOf } = await certified()
  await cluster.wait(client.open())
  // The leader's clock is ahead, and its check comes first.
  certificateOf(leader).daysLeft = -1
  expect(await termsWithin(cluster, 1_500)).toBe(0)
  for (const other of [second, third]) certificateOf(other).daysLeft = -1
  expect(await termsWithin(cluster, 5_000)).toBe(0)
  await cluster.wait(client.set('key', 'value'))
  expect(leader.shard(1)?.keys).toBe(1)

  certificateOf(third).renewedDays = 397
  await cluster.until('the renewed node leads', () => cluster.leader() === third, 3_000)
})

it('an operator can transfer leadership although all certificates have expired', async () => {
  const { cluster, second, client, certificateOf } = await certified()
  for (const machine of cluster.machines) certificateOf(machine).daysLeft = -1
  await cluster.run(2_000)
  expect(await cluster.wait(client.operate({ do: 'transfer', group: 1, to: second.name }))).toMatchObject({
    ok: true,
  })
  await cluster.until('the chosen node leads', () => cluster.leader() === second)
  expect(await cluster.wait(client.operate({ do: 'transfer', group: 1 }))).toMatchObject({ ok: true })
})

it('an expired leader asks the next voter if the first refuses, and serves between the attempts', async () => {
  const { cluster, leader, second, third, client, depsOf, certificateOf } = await certified()
  await cluster.wait(client.operate({ do: 'change', change: { labels: { [second.name]: { zone: 'a' } } } }))
  depsOf(second).replicas.get(1)?.replica.stop('its state machine threw')
  certificateOf(leader).daysLeft = -1
  await cluster.run(7_000)
  expect(cluster.leader()?.name).toBe(leader.name)
  await cluster.until('the other voter leads', () => cluster.leader() === third, 4_000)
})
