// Measures emulated clusters in short rounds. The contenders take turns, so that a change in the real machine's speed meets them all.
import assert from 'node:assert/strict'
import { availableParallelism } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { cpuMsOf, progress } from '@quorate/harness'
import type { LeaderPolicy } from '@quorate/protocol'
import { backgroundCpuLoad, mainThreadCpuMs } from '../../host.ts'
import type { EmulatedCluster } from './emulated-cluster.ts'
import type { Emulation } from './emulation.ts'
import type { Load, Part, Round, Row } from './results.ts'
import { movedShards, type Placement } from './settling.ts'

/** The utilizations of the real cores and of a load generator at which the factor aims. They are below the limits in results.ts. */
const REAL_BUSY = 0.75
const GENERATOR_BUSY = 0.5
/** A node needs time to make up for its waits for a real core. */
const FACTOR_MIN = 3
/** Other programs on the real cores may raise the factor this many times. Without a bound, they could stop the clocks. */
const SHARED_FACTOR_MAX = 2
/** The emulated time before a round, in which the queues fill. */
const LEAD_IN_MS = 30
/** A larger factor does not prolong a round, and shortens the waits for a real core, which matter most at small factors. */
const ROUND_FACTOR_MARGIN = 1.5
const FIRST_ROUND_SECONDS = 0.3
const ATTEMPTS_MAX = 5

export interface RoundOptions {
  readonly emulation: Emulation
  readonly rounds: number
  /** In real time. */
  readonly roundSeconds: number
  /** Default: the smallest factor that the real cores allow. */
  readonly factor: number | undefined
}

export interface Contender extends Pick<Row, 'settling' | 'trace'> {
  /** Clusters of one kind, which are loaded at the same time. */
  readonly clusters: readonly EmulatedCluster[]
  readonly policy: LeaderPolicy
  readonly load: Load
  readonly placement: Placement
}

/** Returns the smallest factor at which the real machine keeps up with a round's work. */
export function factorFor({ coresUsed, realBusy, generatorBusy, factor }: Round): number {
  const needed = Math.min(realBusy * factor, (SHARED_FACTOR_MAX * coresUsed) / availableParallelism())
  return Math.max(FACTOR_MIN, needed / REAL_BUSY, (generatorBusy * factor) / GENERATOR_BUSY)
}

/** Returns a factor to begin with, as if each node and its clients used one core. */
export const firstFactorFor = (nodes: number): number =>
  Math.max(FACTOR_MIN, nodes / availableParallelism() / REAL_BUSY)

/**
 * The first turn is not counted. Each turn finds the factors for the next one. Contenders with the same load and size share a factor,
 * because the factor has a small effect on the rate.
 */
export async function measureInTurns(
  part: Part,
  contenders: readonly Contender[],
  options: RoundOptions,
): Promise<Row[]> {
  const entries = contenders.map((contender) => {
    const nodes = contender.clusters.flatMap(({ nodeNames }) => nodeNames).length
    return { contender, nodes, rounds: [] as Round[] }
  })
  for (let turn = 0; turn <= options.rounds; turn++) {
    for (const { contender, nodes, rounds } of turn % 2 === 0 ? entries : entries.toReversed()) {
      const previous = entries
        .filter((other) => other.nodes === nodes && other.contender.load === contender.load)
        .flatMap((other) => other.rounds[turn - 1] ?? [])
      const needed =
        turn === 0 ? firstFactorFor(nodes) : Math.max(...previous.map((round) => factorFor(round)))
      const factor = options.factor ?? needed + ROUND_FACTOR_MARGIN
      rounds.push(
        await runRound(
          contender,
          factor,
          turn === 0 ? { ...options, roundSeconds: FIRST_ROUND_SECONDS } : options,
        ),
      )
    }
  }
  return entries.map(({ contender, rounds }) => rowOf(part, contender, rounds.slice(1)))
}

function rowOf(
  part: Part,
  { clusters, policy, load, placement, settling, trace }: Contender,
  rounds: readonly Round[],
): Row {
  assert(clusters[0] !== undefined, 'a contender has no cluster')
  const { build, nodes, shards } = clusters[0].spec
  const leaders = clusters.flatMap((cluster) => cluster.countLeaders(placement))
  return {
    part,
    build: build.name,
    clusters: clusters.length,
    nodes,
    shards,
    policy,
    load,
    leaders,
    settling,
    trace,
    rounds,
  }
}

/** Repeats a round in which a leader moved, as can happen while nodes still remember the load of the previous contender. */
async function runRound(
  contender: Contender,
  factor: number,
  { emulation, roundSeconds }: RoundOptions,
): Promise<Round> {
  const { clusters, policy, load, placement } = contender
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
    await Promise.all(clusters.map((cluster) => cluster.setPolicy(policy)))
    await Promise.all(clusters.map((cluster) => cluster.place(placement)))
    await Promise.all(clusters.map((cluster) => cluster.findLeaders(placement)))
    emulation.throttle(factor)
    await Promise.all(clusters.map((cluster) => cluster.setLoad(load)))
    await sleep(LEAD_IN_MS * factor)
    const round = await observe(emulation, clusters, roundSeconds * 1_000)
    emulation.unthrottle(factor)
    await Promise.all(clusters.map((cluster) => cluster.setLoad(null)))
    const placements = await Promise.all(clusters.map((cluster) => cluster.placement()))
    if (placements.every((found) => movedShards(placement, found).length === 0)) return round
    progress(`a leader moved during a round of ${load} with ${policy}`)
  }
  throw new Error(`the leaders did not stay in place with ${policy}`)
}

export type Observed = Pick<EmulatedCluster, 'nodePids' | 'clientsPid' | 'countOperations'>

/** Measures the load that is running. */
export async function observe(
  emulation: Pick<Emulation, 'factor' | 'nowMs'>,
  clusters: readonly Observed[],
  realMs: number,
): Promise<Round> {
  const nodes = clusters.flatMap(({ nodePids }) => nodePids)
  const generators = clusters.map(({ clientsPid }) => clientsPid)
  const sample = async () => ({
    counts: await Promise.all(clusters.map((cluster) => cluster.countOperations())),
    atMs: emulation.nowMs(),
    nodes: nodes.map(mainThreadCpuMs),
    generators: generators.map(mainThreadCpuMs),
    cpuMs: cpuMsOf([...nodes, ...generators]),
  })
  const before = await sample()
  const realBusy = await backgroundCpuLoad(realMs)
  assert(realBusy !== null, '/proc/stat is not readable')
  const after = await sample()
  const { factor } = emulation
  const elapsedMs = after.atMs - before.atMs
  const busy = (kind: 'nodes' | 'generators'): number[] =>
    after[kind].map((ms, at) => (ms - (before[kind][at] ?? 0)) / elapsedMs)
  const increase = (field: 'atMs' | 'completed' | 'failed'): number =>
    after.counts.reduce((sum, counts, at) => sum + counts[field] - (before.counts[at]?.[field] ?? 0), 0)
  return {
    rate: (1_000 * increase('completed')) / elapsedMs,
    failed: increase('failed'),
    factor,
    nodesBusy: busy('nodes'),
    coresUsed: (after.cpuMs - before.cpuMs) / elapsedMs,
    realBusy,
    generatorBusy: Math.max(...busy('generators')) / factor,
    clockRatio: increase('atMs') / clusters.length / elapsedMs,
  }
}
