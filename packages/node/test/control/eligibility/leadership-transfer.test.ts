// What an orderly stop waits for.
import { noPlan } from '@quorate/cluster'
import type { Runtime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { transferAllLeadership } from '../../../src/control/eligibility/leadership-transfer.ts'
import { Successors } from '../../../src/control/members/successors.ts'
import type { Replica } from '../../../src/replication/group/replica.ts'
import { healthyPeers } from '../../support/balancer.ts'

interface Course {
  /** When each voter was asked to take over, in ms after the beginning. */
  readonly requested: readonly (readonly [voter: number, at: number])[]
  readonly endedAt: number
}

/** Hands over a group of three. `answer` decides when the voter that was asked leads; null: it never takes over. */
async function course(answer: (voter: number, at: number) => { leadsFrom: number } | null): Promise<Course> {
  let now = 0
  let leadsFrom: number | null = null
  const requested: [number, number][] = []
  const raft = {
    configuration: { voters: [1, 2, 3] },
    commitIndex: 9,
    lastIndex: 9,
    matchIndexOf: () => 9,
    get leader() {
      return leadsFrom !== null && now >= leadsFrom ? 2 : null
    },
  }
  const replica = {
    incarnation: 1,
    raft,
    get isLeader() {
      return leadsFrom === null
    },
    transferTo: (to: number) => {
      requested.push([to, now])
      leadsFrom = answer(to, now)?.leadsFrom ?? null
    },
  } as unknown as Replica
  const clock = { monotonicMs: () => now, wallMs: () => now }
  const timers = {
    after: (ms: number, then: () => void) => {
      now += ms
      then()
    },
  } as unknown as Runtime['timers']
  const successors = new Successors({
    now: () => now,
    map: { map: null, nodeOf: (_, voter) => `n${voter}`, changeOf: () => null },
    plan: { record: noPlan, isDrained: () => false },
    peerHealth: healthyPeers,
    eligibility: { hasExpiredCertificate: false },
    loads: { isSteady: () => true, isCold: () => false },
  })
  await transferAllLeadership({ replicas: { all: () => [{ replica }] }, successors, clock, timers })
  return { requested, endedAt: now }
}

it("a leadership transfer ends only when another node leads, because the election may need this node's vote", async () => {
  const { requested, endedAt } = await course((_, at) => ({ leadsFrom: at + 60 }))
  expect(requested).toEqual([[2, 0]])
  expect(endedAt).toBe(60)
})

it('a leadership transfer tries the next voter if the first voter does not take over', async () => {
  const { requested, endedAt } = await course((voter, at) => (voter === 3 ? { leadsFrom: at } : null))
  expect(requested.map(([voter]) => voter)).toEqual([2, 3])
  expect(endedAt).toBeLessThan(200)
})

it('a leadership transfer gives up if no voter takes over', async () => {
  const { requested, endedAt } = await course(() => null)
  expect(requested.map(([voter]) => voter)).toEqual([2, 3, 2, 3])
  expect(endedAt).toBeLessThan(500)
})
