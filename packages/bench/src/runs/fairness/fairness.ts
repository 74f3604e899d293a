/**
 * Measures how a greedy client affects ten ordinary clients, and the overhead of fair queuing for a lone client (docs/operations/troubleshooting.md,
 * "Greedy clients").
 *
 * In production each process has its own machine. In this run the greedy client has a low priority instead, so that it takes little CPU
 * from the others. The three nodes and the ordinary clients still compete for the same cores, and the measured latencies include that wait.
 */
import { existsSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  amount,
  checkRun,
  count,
  HarnessUsageError,
  type NamedRun,
  optional,
  percentile,
  printLine,
  text,
} from '@quorate/harness'
import { BenchChild } from '../../bench-child.ts'
import { ALONE_AFTER_MS } from '../../load/light-client.ts'
import { atLeast, atMost, type Stat, formatStats, missedTargets, reportOnly } from '../stat.ts'
import { type FairnessCluster, startFairnessCluster } from './cluster.ts'
import { type KeyValueClient, openConnections } from './connections.ts'
import type { GreedyResult, GreedyCommand } from './greedy-client.ts'
import { type Load, loads } from './loads.ts'
import { runSteadyLoad, ORDINARY_CLIENTS, type LatencyStats } from './ordinary-clients.ts'

const RATE_RATIO_MIN = 0.95
const ALONE_SECONDS = 1
const WARM_SECONDS = 1
/** The warm-up that new connections need until their code is JIT-optimized, in both the clients and the nodes. */
const ORDINARY_WARM_SECONDS = 4

interface RunOptions {
  readonly seconds: number
  readonly rate: number
  readonly rounds: number
  readonly repeats: number
  readonly nice: number
}

/** One side of the comparison: a build's cluster and its results under one load. */
interface Side {
  readonly cluster: FairnessCluster
  readonly greedy: BenchChild<GreedyCommand, GreedyResult>
  /** The results of each round in which the greedy client ran alone: operations per second, and node CPU per operation in µs. */
  readonly alone: { readonly rate: number; readonly cpuUs: number }[]
}

export const fairnessBenchmark: NamedRun = checkRun({
  name: 'shares',
  about: 'measure fair queuing: how one greedy client affects the p99 and rate of ten others',
  flags: {
    loads: text('comma-separated loads for the greedy client', Object.keys(loads).join()),
    beside: optional(text('path of a built checkout to compare with')),
    seconds: amount('how long the ordinary clients are measured before, during and after the greedy load', 6),
    rate: count('total operations per second of the ten ordinary clients', 500),
    rounds: count(`rounds of ${ALONE_SECONDS} s of the greedy client alone; the median is reported`, 3, 0),
    repeats: count('measurements of the ordinary clients beside the greedy one; the median is reported', 1),
    nice: count('the nice value of the greedy process', 19, 0, 19),
  },
  check: async ({ loads: listed, beside, ...sizes }, directory) => {
    const chosen = listed.split(',').map(loadNamed)
    const other = beside === undefined ? undefined : launcherOf(beside)
    const clusters: FairnessCluster[] = []
    const misses: string[] = []
    try {
      clusters.push(await startFairnessCluster(path.join(directory, 'own')))
      if (other !== undefined) clusters.push(await startFairnessCluster(path.join(directory, 'other'), other))
      // Warm up and discard the result. A new cluster stalls occasionally in its first seconds, which would inflate the first baseline
      // latency.
      for (const load of chosen.slice(0, 1))
        await measure(clusters, load, { ...sizes, rounds: 0, repeats: 1, seconds: WARM_SECONDS })
      for (const load of chosen) {
        const [own = [], others] = await measure(clusters, load, sizes)
        printLine(`${formatStats(load.about, own)}\n`)
        const unjudged = others?.map(({ what, seen }) => ({ what, seen }))
        if (unjudged !== undefined) printLine(`${formatStats(`the same with ${beside}`, unjudged)}\n`)
        misses.push(...missedTargets(own).map((miss) => `with ${load.about}, ${miss}`))
      }
    } finally {
      await Promise.all(clusters.map((cluster) => cluster.end()))
    }
    return misses
  },
})

function loadNamed(name: string): Load {
  const load = Object.hasOwn(loads, name) ? loads[name] : undefined
  if (load === undefined)
    throw new HarnessUsageError(`--loads accepts ${Object.keys(loads).join(', ')}; got "${name}"`)
  return load
}

function launcherOf(checkout: string): string {
  const launcher = path.resolve(checkout, 'packages/cli/bin/quorate.js')
  if (!existsSync(launcher))
    throw new HarnessUsageError(`--beside must be a checkout, but ${launcher} does not exist`)
  return launcher
}

/** Resolves with the stats of each cluster. */
async function measure(
  clusters: readonly FairnessCluster[],
  load: Load,
  sizes: RunOptions,
): Promise<Stat[][]> {
  const sides = clusters.map((cluster): Side => ({ cluster, greedy: new BenchChild('greedy'), alone: [] }))
  try {
    const rested = sleep(sizes.rounds > 0 ? ALONE_AFTER_MS : 0)
    for (const { cluster, greedy } of sides) {
      await greedy.request({ do: 'join', target: cluster.targetOf('greedy', load), load, nice: sizes.nice })
      await greedy.request({ do: 'ask', seconds: WARM_SECONDS })
    }
    await rested
    // The order alternates each round, so that any drift in the machine's speed affects both builds equally.
    for (let round = 0; round < sizes.rounds; round += 1)
      for (const side of round % 2 === 0 ? sides : sides.toReversed()) await measureAlone(side)
    return await measureContended(sides, load, sizes)
  } finally {
    await Promise.all(sides.map(({ greedy }) => greedy.kill()))
  }
}

async function measureAlone({ cluster, greedy, alone }: Side): Promise<void> {
  const beforeMs = cluster.cpuMs()
  const { operations, seconds } = await greedy.request({ do: 'ask', seconds: ALONE_SECONDS })
  alone.push({ rate: operations / seconds, cpuUs: (1_000 * (cluster.cpuMs() - beforeMs)) / operations })
}

const median = <Name extends string>(rounds: readonly Record<Name, number>[], name: Name): number =>
  percentile(
    rounds.map((round) => round[name]),
    0.5,
  )

function aloneStats({ alone }: Side): Stat[] {
  if (alone.length === 0) return []
  return [
    reportOnly('rate of the greedy client alone', median(alone, 'rate'), '/s'),
    reportOnly('node CPU per greedy operation', median(alone, 'cpuUs'), 'µs'),
  ]
}

/** The ordinary clients of one build, and their measurements so far. */
interface Ordinary {
  readonly side: Side
  readonly run: (seconds: number) => Promise<LatencyStats>
  readonly before: LatencyStats
  readonly during: (LatencyStats & { readonly greedyRate: number; readonly greedyFailures: number })[]
}

async function measureContended(
  sides: readonly Side[],
  load: Load,
  { rate, seconds, repeats }: RunOptions,
): Promise<Stat[][]> {
  const opened: KeyValueClient[] = []
  const all: Ordinary[] = []
  try {
    for (const side of sides) {
      const target = side.cluster.targetOf('ordinary', load)
      const clients = await openConnections(target, ORDINARY_CLIENTS)
      opened.push(...clients)
      const run = (time: number): Promise<LatencyStats> =>
        runSteadyLoad(clients, { keys: target.keys, rate, seconds: time })
      await side.cluster.untilIdle()
      await run(ORDINARY_WARM_SECONDS)
      all.push({ side, run, before: await run(seconds), during: [] })
    }
    for (let round = 0; round < repeats; round += 1)
      for (const { side, run, during } of round % 2 === 0 ? all : all.toReversed()) {
        const [phase, greedyResult] = await Promise.all([
          run(seconds),
          side.greedy.request({ do: 'ask', seconds }),
        ])
        during.push({
          ...phase,
          greedyRate: greedyResult.operations / greedyResult.seconds,
          greedyFailures: greedyResult.failures,
        })
      }
    const stats: Stat[][] = []
    for (const one of all)
      stats.push([...contendedStats(one, await one.run(seconds)), ...aloneStats(one.side)])
    return stats
  } finally {
    await Promise.all(opened.map((client) => client.close()))
  }
}

function contendedStats({ before, during }: Ordinary, after: LatencyStats): Stat[] {
  const phases = Object.entries<readonly LatencyStats[]>({ before: [before], during, after: [after] })
  const sum = (name: 'failures' | 'greedyFailures'): number =>
    during.reduce((total, round) => total + round[name], 0)
  return [
    ...phases.map(([when, rounds]) =>
      reportOnly(`p50 of ordinary clients ${when}`, median(rounds, 'p50Ms'), 'ms'),
    ),
    ...phases.map(([when, rounds]) =>
      reportOnly(`p99 of ordinary clients ${when}`, median(rounds, 'p99Ms'), 'ms'),
    ),
    ...phases.map(([when, rounds]) =>
      reportOnly(`rate of ordinary clients ${when}`, median(rounds, 'rate'), '/s'),
    ),
    reportOnly('p99 during, as a multiple of before', median(during, 'p99Ms') / before.p99Ms, ''),
    atLeast('rate during, as a fraction of before', median(during, 'rate') / before.rate, RATE_RATIO_MIN, ''),
    atMost('failed operations of ordinary clients', sum('failures'), 0, ''),
    reportOnly('rate of the greedy client during', median(during, 'greedyRate'), '/s'),
    reportOnly('failed operations of the greedy client', sum('greedyFailures'), ''),
  ]
}
