// `quorate doctor` names the client that fills a leader's thread, and then suspects neither disks nor packets.
import type { NodeStatus } from '@quorate/node'
import { expect, test } from 'vitest'
import { runChecks } from '../../src/doctor/examine.ts'
import { infoWith, reports } from '../support/cluster-info.ts'
import { openTerminal } from '../../../cli/test/support/fake-cache.ts'

const saturation = { thread: 'main', forMs: 12_000, lastMsAgo: 500 }
const group = (address: string, workMsPerSecond: number, more: object = {}) => ({
  protocol: 'quorate',
  address,
  token: null,
  name: null,
  link: null,
  connections: 1,
  workMsPerSecond,
  ...more,
})
const redis = (name: string, work: number, connections = 1) =>
  group(`${name}:1`, work, { protocol: 'redis', name, connections })
const findingsOf = (...changes: object[]) =>
  runChecks(infoWith({ nodes: infoWith().nodes.map((node, at) => Object.assign({}, node, changes[at])) }))

test('doctor names a Redis client of another node, but none whose work goes to other leaders', () => {
  const busiestClients = [
    group('n2:1', 700, { link: 'n2' }),
    group('native:1', 100),
    group('n3:1', 5, { link: 'n3' }),
  ]
  expect(
    findingsOf(
      { saturation, busiestClients },
      { busiestClients: [redis('report', 600, 150), redis('web', 30)] },
      { busiestClients: [redis('elsewhere', 900)] },
    ),
  ).toMatchObject([
    {
      level: 'advice',
      what: 'the main thread of n1 is full, and most of its work comes from the Redis client at report:1 (name report, no token, 150 connections)',
    },
  ])
})

test('doctor advises to stop nobody if the load is spread, and is silent once it has ended', () => {
  const busiestClients = [
    group('n1:1', 500, { link: 'n1' }),
    group('a:1', 310),
    redis('b', 300),
    redis('c', 300),
  ]
  expect(findingsOf({ saturation, busiestClients })).toMatchObject([
    { what: expect.stringMatching(/largest part .* a:1/), do: expect.stringContaining('add nodes') },
  ])
  expect(findingsOf({ saturation: { ...saturation, lastMsAgo: 5_000 }, busiestClients })).toEqual([])
  expect(findingsOf({ busiestClients })).toEqual([])
})

test('the last line of doctor mentions a full thread, and the exit code stays 0', async () => {
  const terminal = openTerminal()
  const { map, view } = infoWith()
  const load = { saturation, busiestClients: [group('a:1', 900)] }
  terminal.cache.reports = reports.map((report) => ({
    ...report,
    status: { ...report.status, ...load },
  }))
  terminal.cache.map = map
  terminal.cache.admin.current = view
  expect(await terminal.type('doctor')).toMatchObject({
    code: 0,
    out: expect.stringMatching(/but a thread is full: .*\n$/),
  })
})

test('for a throttled link, doctor points to the Redis clients of its node', () => {
  const heldClients = [group('n2:1', 0, { link: 'n2', heldMs: 4_000, lastMsAgo: 0 })]
  expect(findingsOf({ heldClients })).toMatchObject([
    { what: expect.stringMatching(/^the link of n2 at/), do: expect.stringContaining('Redis client of n2') },
  ])
})

test.each([
  ['during', 500, 0],
  ['long after', 300_000, 3],
])(
  'of three faults %s a saturation that ended %i ms ago, doctor blames disks or packets for %i',
  (_, lastMsAgo, blamed) => {
    const [{ shards, log }] = infoWith().nodes
    const repeats = { count: 3, lastMsAgo: 2_000 }
    const faults = [
      { nodes: [{ name: 'n3', interruptions: repeats }] },
      { shards: shards.with(1, { ...shards[1], electionsWon: repeats }) },
      { log: { ...log, meanWriteMs: 200 } },
    ]
    const findings = faults.flatMap((fault) =>
      findingsOf({ ...fault, saturation: { ...saturation, lastMsAgo } }),
    )
    expect(findings).toHaveLength(3)
    expect(findings.filter((one) => /disk|packet/.test(one.what + one.means + one.do))).toHaveLength(blamed)
  },
)

test.each([
  { when: 'lasts', starvation: { forMs: 20_000, lastMsAgo: 0 }, named: 3 },
  { when: 'began after the elections', starvation: { forMs: 1_000, lastMsAgo: 0 }, named: 1 },
  { when: 'ended long ago', starvation: { forMs: 20_000, lastMsAgo: 120_000 }, named: 0 },
])('doctor names a starvation that $when as the cause of $named of three faults', ({ starvation, named }) => {
  const { shards, log } = infoWith().nodes[0] as NodeStatus
  const repeats = { count: 5, lastMsAgo: 10_000 }
  const faults = [
    { nodes: [{ name: 'n3', interruptions: repeats }] },
    { shards: shards.map((shard) => Object.assign({}, shard, { electionsWon: repeats })) },
    { log: { ...log, meanWriteMs: 200 } },
  ]
  const texts = faults
    .flatMap((fault) =>
      findingsOf({ ...fault, starvation: { ...starvation, stallMs: 900, ownStallMs: 900 } }),
    )
    .map((one) => `${one.what} ${one.means} ${one.do}`)
  expect(texts.filter((text) => /starved of CPU.* 900 ms/.test(text))).toHaveLength(named)
  expect(texts.filter((text) => /disk|IOPS|packet/.test(text))).toHaveLength(3 - named)
})

test('doctor names both a starvation and a full thread, because either may be the cause', () => {
  const { log } = infoWith().nodes[0] as NodeStatus
  const starvation = { stallMs: 900, ownStallMs: 900, forMs: 20_000, lastMsAgo: 0 }
  const [finding] = findingsOf({ log: { ...log, meanWriteMs: 200 }, starvation, saturation })
  expect(finding?.means).toMatch(/starved of CPU.*clients filled/)
})

test.each([0, 150])(
  'doctor names a slow disk if the own stalls of its node last only %i ms',
  (ownStallMs) => {
    const { log } = infoWith().nodes[0] as NodeStatus
    const starvation = { stallMs: 900, ownStallMs, forMs: 20_000, lastMsAgo: 0 }
    const [finding] = findingsOf({ log: { ...log, meanWriteMs: 200 }, starvation })
    expect(finding?.what).toBe('the disk of n1 takes 200 ms for a write')
  },
)
