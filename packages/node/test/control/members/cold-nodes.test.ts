// A process that has just started is slow, so warm nodes keep their leaders from it. Starved nodes move no leaders either.
import { noPlan } from '@quorate/cluster'
import { expect, it } from 'vitest'
import type { HostedReplica } from '../../../src/control/hosting/host-replica.ts'
import { TestBalancer } from '../../support/balancer.ts'
import { TestCluster } from '../../support/cluster.ts'

interface Situation {
  /** How long the leading node has run when its peer starts. */
  readonly uptimeMs?: number
  readonly busyPercent?: number
  readonly isDrained?: boolean
  readonly graceMs?: number
}

/** A node leads four shards, which are to be spread evenly. Returns how many seconds after its peer's restart it transfers the first. */
function secondsUntilTransfer(situation: Situation): number | null {
  const { uptimeMs = 60_000, busyPercent = 50, isDrained = false, graceMs = 0 } = situation
  let nowMs = 0
  const transfersAt: number[] = []
  const raft = {
    configuration: { voters: [1, 2], outgoing: [] },
    servesReads: true,
    commitIndex: 1,
    lastIndex: 1,
    matchIndexOf: () => 1,
  }
  const transferTo = (): number => transfersAt.push(nowMs)
  const hosted = [1, 2, 3, 4].map(
    (group) =>
      ({ replica: { group, incarnation: 1, isLeader: true, raft, transferTo } }) as unknown as HostedReplica,
  )
  const balancer = new TestBalancer({
    self: 'n1',
    settings: { balanceLeadersMs: 500 },
    now: () => nowMs,
    random: { next: () => 0.5 },
    effort: { busyMs: () => (nowMs * busyPercent) / 100, freeCpus: () => 1 },
    starvation: { graceMs },
    map: {
      map: null,
      node: () => null,
      nodeOf: (_, voter) => `n${voter}`,
      changeOf: () => null,
      incarnationAt: () => 2,
    },
    plan: {
      record: { ...noPlan, plan: { ...noPlan.plan, leaders: 'even' } },
      isDrained: (node) => isDrained && node === 'n1',
    },
    replicas: { get: (group) => hosted[group - 1], all: () => hosted },
    idleness: { activityCount: 0 },
    pairs: { broadcastLater: () => {} },
  })
  const load = { leads: 0, time: null }
  balancer.loads.received('n2', 1, load)
  for (; nowMs < uptimeMs + 60_000; nowMs += 500) {
    if (nowMs >= uptimeMs) balancer.loads.received('n2', 2, load)
    balancer.tick()
    if (transfersAt.length > 0) return Math.floor((nowMs - uptimeMs) / 1_000)
  }
  return null
}

it('a warm node under load transfers no leader to a restarted node for 30 s', () => {
  expect(secondsUntilTransfer({})).toBe(30)
})

it.each([
  ['an idle node', { busyPercent: 2 }],
  ['a drained node', { isDrained: true }],
  ['a node that has just started too', { uptimeMs: 2_000 }],
])('%s transfers a leader to a restarted node after 10 s', (_, situation) => {
  expect(secondsUntilTransfer(situation)).toBe(10)
})

it('a starved node transfers leaders only if it is drained', () => {
  expect(secondsUntilTransfer({ graceMs: 1_000 })).toBeNull()
  expect(secondsUntilTransfer({ graceMs: 1_000, isDrained: true })).toBe(10)
})

it('a stopping node transfers its leaders to the follower that has not just restarted', async () => {
  const cluster = new TestCluster({ settings: { balanceLeadersMs: 500 } })
  const leader = await cluster.formed()
  await cluster.run(31_000)
  const [cold, warm] = cluster.followers()
  cold?.crash({ powerLoss: false })
  cold?.start()
  await cluster.run(3_000)
  await cluster.wait(leader.stop())
  expect((await cluster.served()).name).toBe(warm?.name)
}, 60_000)
