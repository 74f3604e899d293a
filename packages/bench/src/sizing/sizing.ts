// `--sizing` measures what a node needs for so many keys, bytes and shards, and fits formulas to that (docs/operations/sizing.md).
// Each point has a cluster of its own. One is loaded at a time, but all stay up, so that they wait for their leaders and rest together.
import path from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { UnsupportedEnvironmentError, printLine, progress } from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import { startCluster } from '../quorate/cluster.ts'
import { formatNumber } from '../report/report.ts'
import type { Results } from '../report/results.ts'
import { waitForColocatedLeaders } from '../scale/idle.ts'
import { restart } from '../scale/restart.ts'
import type { Point, SizingResult } from './metrics.ts'
import { SizedCluster } from './sized-cluster.ts'
import { formulaTable, measuredTable } from './tables.ts'

/** As the unit and the image of docs/deploy have it. */
const ENVIRONMENT = { MALLOC_ARENA_MAX: '2' }
/** Leaders may come together for this many times `settleMs`. An operation costs another amount while they are spread. */
const COLOCATION_TIMEOUT_FACTOR = 3
/** The idle nodes are watched for this many times `measuredMs`, as CPU time is counted in hundredths of a second. */
const OBSERVATION_FACTOR = 5

const describe = ({ keys, valueBytes, shards }: Point): string =>
  `${formatNumber(keys)} values of ${formatNumber(valueBytes)} bytes in ${shards} shards`

export async function sizing(options: BenchOptions, directory: string, results: Results): Promise<void> {
  if (process.platform !== 'linux')
    throw new UnsupportedEnvironmentError('--sizing reads /proc, and so needs Linux')
  const { sizingPoints, sizingChecks } = options
  const clusters: SizedCluster[] = []
  try {
    for (const [at, point] of [...sizingPoints, ...sizingChecks].entries()) {
      const plan = {
        directory: path.join(directory, `size-${at}`),
        shards: point.shards,
        environment: ENVIRONMENT,
      }
      clusters.push(new SizedCluster(point, await startCluster(plan)))
    }
    const sized = await measureAll(clusters, options)
    for (const one of sized) results.addScalar({ system: 'quorate', kind: 'sizing', run: 1, ...one })
    printLine(measuredTable(sized))
    // A single point says nothing about how a figure grows.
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
  // The default is enough for the last checkpoint, and for the collection of garbage five seconds after it.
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
