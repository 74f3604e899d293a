// Benchmarks near caches on real processes, and prints each result next to its target (docs/guide/near-cache.md).
//
// Three nodes with one shard and all clients share one machine. The run fails if reads bypass memory, or if a stopped client delays writes
// for too long.
import {
  amount,
  checkRun,
  count,
  HarnessUsageError,
  type NamedRun,
  printLine,
  progress,
  redisPackage,
  text,
} from '@quorate/harness'
import { type Stat, formatStats, missedTargets } from '../stat.ts'
import { measureGaps } from './gaps.ts'
import { measureReads } from './reads.ts'
import { type RunOptions, NearBenchClusters } from './clusters.ts'
import { measureStalls } from './stalls.ts'
import { measureCounter, measureWrites } from './writes.ts'

const measurements: Readonly<
  Record<string, (clusters: NearBenchClusters, sizes: RunOptions) => Promise<Stat[]>>
> = {
  reads: measureReads,
  writes: measureWrites,
  counter: measureCounter,
  stalls: measureStalls,
  gaps: measureGaps,
}

export const near: NamedRun = checkRun({
  name: 'near',
  about: 'measure near caches: read speed, write cost, stalls from paused clients, and failover gaps',
  flags: {
    only: text('comma-separated parts to measure', Object.keys(measurements).join()),
    rounds: count('rounds for reads and gaps (doubled for counter); the median is reported', 3),
    seconds: amount('how long a round of reads or of the counter lasts', 1),
    keys: count('number of cached keys to write', 10_000),
    programs: count('clients that cache each key in the second write measurement', 100),
    writeSeconds: amount('time limit for each write measurement', 50),
  },
  packages: redisPackage,
  check: async ({ only, ...sizes }, directory) => {
    const wanted = only.split(',')
    const unknown = wanted.find((name) => !Object.hasOwn(measurements, name))
    if (unknown !== undefined)
      throw new HarnessUsageError(
        `unknown part "${unknown}"; the parts are ${Object.keys(measurements).join(', ')}`,
      )
    const clusters = new NearBenchClusters(directory)
    const misses: string[] = []
    try {
      for (const [name, measure] of Object.entries(measurements)) {
        if (!wanted.includes(name)) continue
        const startMs = performance.now()
        const stats = await measure(clusters, sizes)
        progress(`${name} took ${((performance.now() - startMs) / 1000).toFixed(0)} s`)
        printLine(`${formatStats(name, stats)}\n`)
        misses.push(...missedTargets(stats))
      }
    } finally {
      await clusters.end()
    }
    return misses
  },
})
