// `--sizing` measures a node's resource usage for various key counts, value sizes and shard counts, and fits formulas to the results
// (docs/operations/sizing.md). Each data point has its own cluster. Only one cluster is under load at a time, but all keep running, so that
// their waits for leader placement and their idle periods overlap.
//
// Nodes run with `MALLOC_ARENA_MAX=2`, and neither TCP headers nor file pages count. The manual takes its formulas for the network from
// this fit. Those for memory and disk are upper bounds of the runs in ../runs/full.
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { UnsupportedEnvironmentError, printLine, progress } from '@quorate/harness'
import type { BenchOptions, Point } from '../arguments.ts'
import { formatNumber } from '../report/report.ts'
import type { Results } from '../report/results.ts'
import { waitForColocatedLeaders } from '../scale/idle.ts'
import { restart } from '../scale/restart.ts'
import { LIMITED_ARENAS, startCluster } from '../systems/quorate.ts'
import type { SizingResult } from './metrics.ts'
import { SizedCluster } from './sized-cluster.ts'
import { formulaTable, measuredTable } from './tables.ts'

/**
 * The timeout for all leaders to move to one node, as a multiple of `settleMs`. The cost per operation is different while leaders are
 * spread out.
 */
const COLOCATION_TIMEOUT_FACTOR = 3
/**
 * How long to observe the idle nodes, as a multiple of `measuredMs`. The interval must be long because CPU time has a resolution of 10 ms.
 */
const OBSERVATION_FACTOR = 5

const describe = ({ keys, valueBytes, shards }: Point): string =>
  `${formatNumber(keys)} values of ${formatNumber(valueBytes)} bytes in ${shards} shards`

export async function sizing(options: BenchOptions, directory: string, results: Results): Promise<void> {
  if (process.platform !== 'linux')
    throw new UnsupportedEnvironmentError('--sizing reads /proc, and so needs Linux')
  const { sizingPoints, sizingChecks } = options
  const clusters: SizedCluster[] = []
  try {
    for (const point of [...sizingPoints, ...sizingChecks]) {
      const plan = { directory, shards: point.shards, environment: LIMITED_ARENAS }
      clusters.push(new SizedCluster(point, await startCluster({ ...plan, probe: 'samples' })))
    }
    const sized = await measureAll(clusters, options)
    for (const one of sized) results.addScalar({ system: 'quorate', kind: 'sizing', run: 1, ...one })
    printLine(measuredTable(sized))
    // Fitting a formula needs at least two points.
    if (sizingPoints.length > 1)
      printLine(`\n${formulaTable(sized.slice(0, sizingPoints.length), sized.slice(sizingPoints.length))}`)
  } finally {
    await Promise.all(clusters.map(({ cluster }) => cluster.kill()))
  }
}

async function measureAll(clusters: readonly SizedCluster[], options: BenchOptions): Promise<SizingResult[]> {
  const { settleMs, measuredMs } = options
  const loaded = []
  for (const one of clusters) {
    await waitForColocatedLeaders(one.cluster, settleMs * COLOCATION_TIMEOUT_FACTOR)
    const { memoryMB, diskMB } = one.space()
    progress(
      `${describe(one.point)}; empty: ${formatNumber(memoryMB)} MB of memory, ${formatNumber(diskMB)} MB of disk`,
    )
    loaded.push({ one, load: await one.load(options) })
  }
  // The default `settleMs` is long enough for the last checkpoint and for the garbage collection five seconds later.
  progress('waiting for the clusters to go idle')
  await sleep(settleMs)
  const rested = await Promise.all(
    loaded.map(async ({ one, load }) => {
      const idle = await one.idle(measuredMs * OBSERVATION_FACTOR)
      return { cluster: one.cluster, found: { ...one.point, ...load, ...idle, ...one.space() } }
    }),
  )
  const sized: SizingResult[] = []
  for (const { cluster, found } of rested) {
    sized.push({ ...found, restartSeconds: await restart(cluster) })
    await cluster.kill()
  }
  return sized
}
