// A preferred node that keeps losing its leaders gets them back ever later.
import { emptyShardMap, type Labels, LEVEL } from '@quorate/protocol'
import { noPlan } from '@quorate/cluster'
import { expect, it } from 'vitest'
import type { HostedReplica } from '../../../src/control/hosting/host-replica.ts'
import { TestBalancer } from '../../support/balancer.ts'

/** The node n1 with one shard, and its preferred peer n2, which reports its load without a gap. */
class Pair {
  preferLeaders: Labels = { zone: 'a' }
  /** If true, transfers fail. */
  refuses = false
  #nowMs = 0
  #transfers = 0
  readonly #idleness = { activityCount: 0 }
  readonly #replica = {
    group: 1,
    incarnation: 1,
    isLeader: false,
    raft: {
      configuration: { voters: [1, 2], outgoing: [] },
      servesReads: true,
      commitIndex: 1,
      lastIndex: 1,
      matchIndexOf: () => 1,
    },
    transferTo: (): void => {
      this.#transfers += 1
      this.#lead(this.refuses)
    },
  }
  readonly #balancer: TestBalancer

  constructor() {
    const hosted = { replica: this.#replica } as unknown as HostedReplica
    const labels = { n2: { zone: 'a', disk: 'ssd' } }
    const record = () => ({
      ...noPlan,
      plan: { ...noPlan.plan, level: LEVEL, labels, preferLeaders: this.preferLeaders },
    })
    this.#balancer = new TestBalancer({
      self: 'n1',
      settings: { balanceLeadersMs: 500 },
      now: () => this.#nowMs,
      random: { next: () => 0.5 },
      effort: undefined,
      starvation: { graceMs: 0 },
      map: {
        map: emptyShardMap('c'),
        node: () => null,
        nodeOf: (_, voter) => `n${voter}`,
        changeOf: () => null,
        incarnationAt: () => 2,
      },
      plan: {
        get record() {
          return record()
        },
        isDrained: () => false,
      },
      replicas: { get: () => hosted, all: () => [hosted] },
      idleness: this.#idleness,
      pairs: { broadcastLater: () => {} },
    })
  }

  /** Lets n1 win an election after `awayMs`. Returns the whole seconds from then until its next transfer. */
  secondsUntilReturn(awayMs = 5_000): number {
    for (const until = this.#nowMs + awayMs; this.#nowMs < until;) this.#tick()
    this.#lead(true)
    const [since, before] = [this.#nowMs, this.#transfers]
    while (this.#transfers === before && this.#nowMs < since + 1_000_000) this.#tick()
    return Math.floor((this.#nowMs - since) / 1_000)
  }

  #lead(isLeader: boolean): void {
    this.#replica.isLeader = isLeader
    this.#idleness.activityCount += 1
  }

  #tick(): void {
    this.#nowMs += 500
    this.#balancer.loads.received('n2', 1, { leads: 0, time: null })
    this.#balancer.tick()
  }
}

it('the wait doubles up to five minutes while returns do not last, and is 10 s again after one has lasted', () => {
  const pair = new Pair()
  expect(Array.from({ length: 7 }, () => pair.secondsUntilReturn())).toEqual([10, 20, 40, 80, 160, 300, 300])
  expect(pair.secondsUntilReturn(300_000)).toBe(10)
})

it('the wait also doubles if the preferred node does not take over', () => {
  const pair = new Pair()
  pair.refuses = true
  expect(Array.from({ length: 4 }, () => pair.secondsUntilReturn(0))).toEqual([10, 20, 40, 80])
})

it('the wait is 10 s again when the operator prefers another label', () => {
  const pair = new Pair()
  expect([pair.secondsUntilReturn(), pair.secondsUntilReturn()]).toEqual([10, 20])
  pair.preferLeaders = { disk: 'ssd' }
  expect(pair.secondsUntilReturn()).toBe(10)
})
