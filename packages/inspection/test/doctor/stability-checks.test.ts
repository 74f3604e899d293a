// `quorate doctor` reports faults that repeat, although the cluster is whole when it looks. It does not report routine operations.
import { expect, test } from 'vitest'
import { runChecks } from '../../src/doctor/examine.ts'
import { infoWith, withNode } from '../support/cluster-info.ts'
import { formed } from '../support/doctor-scenarios.ts'

test('doctor reports the third time that a leader is cut off, and names its node', async () => {
  const operator = await formed({ shards: 1 })
  const { cluster } = operator
  for (let outage = 0; outage < 3; outage += 1) {
    expect(await operator.findings()).toEqual([])
    await operator.succeed('quorate shard transfer-leader 1 --to n2')
    cluster.isolate('n2')
    await cluster.run(1_300)
    await cluster.until('another node leads', () => (cluster.leader()?.name ?? 'n2') !== 'n2')
    // The last outage also breaks the connections.
    if (outage === 2) cluster.hub.cut((from) => from === 'n2')
    cluster.heal()
    await cluster.run(600)
  }
  expect(await operator.findings()).toMatchObject([
    { check: 'links are stable', level: 'wrong', node: 'n2', do: expect.stringContaining('packet loss') },
    { check: 'elections are rare', level: 'wrong', what: expect.stringContaining('shard 1 had 3 elections') },
  ])
})

test('a start, leadership transfers, restarts and a rollout count as neither elections nor interruptions', async () => {
  const operator = await formed({ shards: 1 })
  const { cluster } = operator
  for (const name of ['n1', 'n1', 'n2', 'n3']) {
    await operator.succeed(`quorate shard transfer-leader 1 --to ${name}`)
    const statuses = cluster.machines.flatMap((machine) => machine.status() ?? [])
    expect(statuses).toHaveLength(3)
    expect(statuses.flatMap(({ nodes }) => nodes).filter((node) => node.interruptions)).toEqual([])
    expect(statuses.flatMap(({ shards }) => shards).filter((shard) => shard.electionsWon)).toEqual([])
    await cluster.wait(cluster.machine(name).stop())
    await operator.restart(name)
  }
  expect(await operator.findings()).toEqual([])
})

test('doctor blames the elections after three kills on the restarted node, and not on lost packets', async () => {
  const operator = await formed({ shards: 1 })
  for (let kill = 0; kill < 3; kill += 1) {
    await operator.succeed('quorate shard transfer-leader 1 --to n2')
    await operator.restart('n2')
  }
  const findings = await operator.findings()
  expect(findings).toMatchObject([
    { check: 'elections are rare', means: expect.stringMatching(/^n2 restarted/) },
  ])
  expect(JSON.stringify(findings)).not.toContain('packet')
})

test.each([
  ['ended in the first minute after its restart', { boot: 2, uptimeMs: 30_000 }, []],
  ['went on after that minute', { boot: 2, uptimeMs: 90_000 }, ['links are stable']],
  ['came before its restart', { boot: 2, uptimeMs: 5_000 }, ['links are stable']],
  ['followed its first start', { boot: 1, uptimeMs: 30_000 }, ['links are stable']],
])('if the interruptions of a link to a node %s (%j), doctor reports %j', (_, status, expected) => {
  const interrupted = withNode(0, { nodes: [{ name: 'n3', interruptions: { count: 3, lastMsAgo: 10_000 } }] })
  const nodes = [...interrupted.slice(0, 2), ...withNode(2, status).slice(2)]
  expect(runChecks(infoWith({ nodes })).map(({ check }) => check)).toEqual(expected)
})

test('a repeated fault is only advice after a quiet minute', () => {
  const nodes = withNode(0, { nodes: [{ name: 'n3', interruptions: { count: 7, lastMsAgo: 60_000 } }] })
  expect(runChecks(infoWith({ nodes }))).toMatchObject([
    { level: 'advice', what: expect.stringContaining('the link from n1 to n3 was silent or lost 7 times') },
  ])
})
