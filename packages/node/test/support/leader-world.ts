// Real leader balancers over replicas that only know who leads them, under a model of load. Measurements are noisy, and reports are late.
import { noPlan } from '@quorate/cluster'
import type { LeaderPolicy } from '@quorate/protocol'
import { createSeededRandom, type Random } from '@quorate/runtime'
import type { Replica } from '../../src/replication/group/replica.ts'
import { IdleDetector } from '../../src/replication/heartbeat/idle-detector.ts'
import type { HostedReplica } from '../../src/control/hosting/host-replica.ts'
import { type TestBalancerDeps, TestBalancer } from './balancer.ts'

const POLL_MS = 500
const TICK_MS = 50
/** The relative error of each tick's operations and busy time. */
const NOISE = 0.3

export interface Load {
  /** The utilization of each node, in threads. */
  readonly busy: readonly number[]
  /** The operations per second of each shard. */
  readonly rates: readonly number[]
  readonly writeFraction: number
}

export type LoadModel = (leaders: readonly number[], nowMs: number) => Load

/** Returns a load of reads that takes `threads` in all, and is the same for each shard. */
export const steadyLoad =
  (nodes: number, threads: number): LoadModel =>
  (leaders) => ({
    busy: leaderCounts(nodes, leaders).map((leads) => (threads * leads) / leaders.length),
    rates: leaders.map(() => (10_000 * threads) / leaders.length),
    writeFraction: 0,
  })

const leaderCounts = (nodes: number, leaders: readonly number[]): number[] =>
  Array.from({ length: nodes }, (_, node) => leaders.filter((leader) => leader === node).length)

export interface WorldOptions {
  readonly nodes: number
  readonly shards: number
  readonly rule: LeaderPolicy
  /** The node that leads a shard at first. */
  readonly first: (shard: number) => number
  /** The nodes that host a shard. By default, all do. */
  readonly voters?: (shard: number) => readonly number[]
  readonly load?: LoadModel
  /** Puts all nodes on one machine with this many CPUs. */
  readonly sharedCpus?: number
  readonly reportDelayMs?: number
  readonly seed?: number
  /** Transfers to these nodes fail. */
  readonly refusing?: ReadonlySet<number>
}

export class LeaderWorld {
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
  readonly #random: Random
  readonly #states: { readonly counts: { hits: number; readonly misses: 0 }; lastVersion: number }[]
  /** The reports that are on their way, oldest first. */
  readonly #reports: { readonly at: number; readonly deliver: () => void }[] = []
  #usedCpus = 0
  #leaving = 0

  constructor(options: WorldOptions) {
    const { nodes, shards, first } = options
    this.#options = options
    this.leaders = Array.from({ length: shards }, (_, shard) => first(shard))
    this.moves = this.leaders.map(() => 0)
    this.#random = createSeededRandom(options.seed ?? 1)
    this.#states = this.leaders.map(() => ({ counts: { hits: 0, misses: 0 }, lastVersion: 0 }))
    this.#busyMs = Array.from({ length: nodes }, () => 0)
    this.#balancers = this.#busyMs.map((_, node) => new TestBalancer(this.#depsOf(node)))
  }

  counts(): number[] {
    return leaderCounts(this.#options.nodes, this.leaders)
  }

  run(ms: number): void {
    const { load } = this.#options
    for (const until = this.nowMs + ms; this.nowMs < until;) {
      this.nowMs += TICK_MS
      if (load !== undefined) this.#serve(load(this.leaders, this.nowMs))
      for (const balancer of this.#balancers) {
        while ((this.#reports[0]?.at ?? Infinity) <= this.nowMs) this.#reports.shift()?.deliver()
        this.#leaving = 0
        balancer.tick()
        this.mostAtOnce = Math.max(this.mostAtOnce, this.#leaving)
      }
    }
  }

  #serve({ busy, rates, writeFraction }: Load): void {
    const noisyTickMs = (): number => TICK_MS * (1 + NOISE * (2 * this.#random.next() - 1))
    this.peak = Math.max(this.peak, ...busy)
    this.#usedCpus = busy.reduce((sum, threads) => sum + threads)
    for (const [node, threads] of busy.entries())
      this.#busyMs[node] = (this.#busyMs[node] ?? 0) + Math.min(TICK_MS, threads * noisyTickMs())
    for (const [shard, state] of this.#states.entries()) {
      const operations = ((rates[shard] ?? 0) * noisyTickMs()) / 1_000
      state.counts.hits += operations * (1 - writeFraction)
      state.lastVersion += operations * writeFraction
    }
  }

  #depsOf(node: number): TestBalancerDeps {
    const { rule, shards, sharedCpus, reportDelayMs = 0, seed = 1 } = this.#options
    const hosted = Array.from(
      { length: shards },
      (_, shard) =>
        ({
          replica: this.#replica(shard, node),
          shard: { state: this.#states[shard] },
        }) as unknown as HostedReplica,
    )
    return {
      self: name(node),
      settings: { balanceLeadersMs: POLL_MS },
      now: () => this.nowMs,
      random: createSeededRandom(node + seed),
      effort: {
        busyMs: () => this.#busyMs[node] ?? 0,
        freeCpus: () => (sharedCpus === undefined ? 2 : sharedCpus - this.#usedCpus),
      },
      map: {
        map: null,
        node: (dirId) => ({
          dirId,
          name: dirId,
          peerAddress: `${sharedCpus === undefined ? dirId : 'shared'}:1`,
          clientAddress: `${dirId}:2`,
        }),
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
          for (const [other, { loads }] of this.#balancers.entries()) {
            if (other === node || frame.type !== 'load') continue
            this.#reports.push({
              at: this.nowMs + reportDelayMs,
              deliver: () => loads.received(name(node), 1, frame),
            })
          }
        },
      },
    }
  }

  #replica(shard: number, node: number): Replica {
    const voters = this.#options.voters?.(shard) ?? [...this.#busyMs.keys()]
    const isLeader = (): boolean => this.leaders[shard] === node
    const replica = {
      group: shard + 1,
      incarnation: node,
      isBehind: false,
      get isLeader() {
        return isLeader()
      },
      raft: {
        configuration: { voters, outgoing: [] },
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
        for (const changed of [node, to]) this.#balancers[changed]?.leadershipChanged()
      },
    }
    return replica as unknown as Replica
  }
}

const name = (node: number): string => `n${node}`
