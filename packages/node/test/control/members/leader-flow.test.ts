// Where the leaders of many shards go, how fast, and by which ways: real balancers over replicas that only know who leads them.
import { noPlan } from '@quorate/cluster'
import type { LeaderPolicy } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import { expect, it } from 'vitest'
import type { Replica } from '../../../src/replication/group/replica.ts'
import { IdleDetector } from '../../../src/replication/heartbeat/idle-detector.ts'
import type { HostedReplica } from '../../../src/control/hosting/host-replica.ts'
import { type TestBalancerDeps, TestBalancer } from '../../support/balancer.ts'

const POLL_MS = 500
const TICK_MS = 50

interface WorldOptions {
  readonly nodes: number
  readonly shards: number
  readonly rule: LeaderPolicy
  /** The node that leads a shard at first. */
  readonly first: (shard: number) => number
  /** The work of all leaders together, in threads. */
  readonly work?: number
  /** Transfers to these nodes fail. */
  readonly refusing?: ReadonlySet<number>
}

class World {
  nowMs = 0
  readonly leaders: number[]
  /** How often each shard got another leader. */
  readonly moves: number[]
  /** How many leaderships left at the same moment, at most. */
  mostAtOnce = 0
  /** The busiest node's work, of one thread. */
  peak = 0
  readonly #options: WorldOptions
  readonly #busyMs: number[]
  readonly #balancers: TestBalancer[]
  readonly #idleness = new IdleDetector()
  #leaving = 0

  constructor(options: WorldOptions) {
    const { nodes, shards, first } = options
    this.#options = options
    this.leaders = Array.from({ length: shards }, (_, shard) => first(shard))
    this.moves = this.leaders.map(() => 0)
    this.#busyMs = Array.from({ length: nodes }, () => 0)
    this.#balancers = this.#busyMs.map((_, node) => new TestBalancer(this.#depsOf(node)))
  }

  counts(): number[] {
    return this.#busyMs.map((_, node) => this.leaders.filter((leader) => leader === node).length)
  }

  run(ms: number): void {
    const { work = 0, shards } = this.#options
    for (const until = this.nowMs + ms; this.nowMs < until;) {
      this.nowMs += TICK_MS
      for (const [node, leads] of this.counts().entries()) {
        const fraction = (work * leads) / shards
        this.peak = Math.max(this.peak, fraction)
        this.#busyMs[node] = (this.#busyMs[node] ?? 0) + TICK_MS * Math.min(1, fraction)
      }
      for (const balancer of this.#balancers) {
        this.#leaving = 0
        balancer.tick()
        this.mostAtOnce = Math.max(this.mostAtOnce, this.#leaving)
      }
    }
  }

  #depsOf(node: number): TestBalancerDeps {
    const { rule, shards } = this.#options
    const hosted = Array.from(
      { length: shards },
      (_, shard) => ({ replica: this.#replica(shard, node) }) as HostedReplica,
    )
    return {
      self: name(node),
      settings: { balanceLeadersMs: POLL_MS },
      now: () => this.nowMs,
      random: createSeededRandom(node + 1),
      effort: { busyMs: () => this.#busyMs[node] ?? 0, freeCpus: () => 2 },
      levelRaiser: { membersBelow: () => [] },
      map: {
        map: null,
        node: (dirId) => ({ dirId, name: dirId, peerAddress: `${dirId}:1`, clientAddress: `${dirId}:2` }),
        changeOf: () => null,
        nodeOf: (_group, voter) => name(voter),
        incarnationAt: (_group, of) => Number(of.slice(1)),
      },
      plan: { record: { ...noPlan, plan: { ...noPlan.plan, leaders: rule } }, isDrained: () => false },
      starvation: { graceMs: 0 },
      replicas: { get: (group) => hosted[group - 1], all: () => hosted },
      idleness: this.#idleness,
      pairs: {
        broadcastLater: (frame) => {
          if (frame.type !== 'load') return
          for (const [other, balancer] of this.#balancers.entries())
            if (other !== node) balancer.loads.received(name(node), 1, frame)
        },
      },
    }
  }

  #replica(shard: number, node: number): Replica {
    const voters = this.#options.nodes
    const isLeader = (): boolean => this.leaders[shard] === node
    const replica = {
      group: shard + 1,
      incarnation: node,
      isBehind: false,
      get isLeader() {
        return isLeader()
      },
      raft: {
        configuration: { voters: Array.from({ length: voters }, (_, voter) => voter), outgoing: [] },
        servesReads: true,
        commitIndex: 1,
        lastIndex: 1,
        matchIndexOf: () => 1,
      },
      transferTo: (to: number) => {
        this.#leaving += 1
        if (this.#options.refusing?.has(to) === true) return
        this.leaders[shard] = to
        this.moves[shard] = (this.moves[shard] ?? 0) + 1
        this.#idleness.recordActivity()
      },
    }
    return replica as unknown as Replica
  }
}

const name = (node: number): string => `n${node}`

it('leaders spread evenly from one node with few transfers for each shard', () => {
  for (const [nodes, shards, most] of [
    [3, 300, 2],
    [5, 1_000, 4],
    [9, 1_000, 6],
  ] as const) {
    const world = new World({ nodes, shards, rule: 'even', first: () => 0 })
    world.run(120_000)
    const counts = world.counts()
    expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1)
    expect(Math.max(...world.moves), `${nodes} nodes`).toBeLessThanOrEqual(most)
    const moves = world.moves.reduce((sum, count) => sum + count, 0)
    expect(moves, `${nodes} nodes`).toBeLessThan((1.4 * shards * (nodes - 1)) / nodes)
  }
})

it('the leaders of idle nodes gather on one node within 40 s, with one transfer each', () => {
  const world = new World({ nodes: 3, shards: 1_000, rule: 'auto', first: (shard) => shard % 3 })
  world.run(40_000)
  expect(world.counts()).toContain(1_000)
  expect(Math.max(...world.moves)).toBe(1)
})

it('balancing busy leaders never overloads a node', () => {
  for (const [nodes, shards, work] of [
    [3, 256, 1],
    [5, 256, 1],
    [5, 1_000, 1.2],
    [9, 256, 2],
  ] as const) {
    const world = new World({ nodes, shards, work, rule: 'auto', first: (shard) => shard % nodes })
    world.run(300_000)
    expect(world.peak, `${nodes} nodes, ${shards} shards`).toBeLessThan(1)
  }
})

it('a node that refuses leadership is offered only one shard at a time', () => {
  const refusing = new Set([1, 2])
  const world = new World({ nodes: 3, shards: 300, rule: 'even', first: () => 0, refusing })
  world.run(120_000)
  expect(world.mostAtOnce).toBe(1)
  refusing.clear()
  world.run(120_000)
  expect(world.counts()).toEqual([100, 100, 100])
})
