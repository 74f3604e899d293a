// Benchmarks tags on real processes, and prints each result next to its target (docs/guide/tags.md).
import { connect } from '@quorate/client'
import { amount, checkRun, count, HarnessUsageError, type NamedRun, printLine, text } from '@quorate/harness'
import { startCluster } from '../../quorate/cluster.ts'
import { formatStats, missedTargets } from '../stat.ts'
import { measureHitRate } from './hit-rate.ts'
import { measureHits } from './hits.ts'
import { measureInvalidation } from './invalidation.ts'

const TIMEOUT_MS = 60_000
const NEAR_CACHE_BYTES = 64 * 2 ** 20

/** `invalidation` comes last, because its many entries would slow the others down. */
const measurements = { 'hit-rate': measureHitRate, hits: measureHits, invalidation: measureInvalidation }

export const tagBenchmark: NamedRun = checkRun({
  name: 'tags',
  about:
    'measure tags: the hit rate beside invalidations, the speed of hits, and the time of an invalidation',
  flags: {
    only: text('comma-separated parts to measure', Object.keys(measurements).join()),
    minutes: amount('how long hit-rate lasts', 15),
    rounds: count('rounds for hits; the median is reported', 3),
    seconds: amount('how long a round of hits lasts', 1),
    entries: count('entries that share the tags in invalidation', 1_000_000),
  },
  check: async ({ only, ...sizes }, directory) => {
    const wanted = only.split(',')
    const unknown = wanted.find((name) => !Object.hasOwn(measurements, name))
    if (unknown !== undefined)
      throw new HarnessUsageError(
        `unknown part "${unknown}"; the parts are ${Object.keys(measurements).join(', ')}`,
      )
    const cluster = await startCluster({ shards: 8, directory })
    const misses: string[] = []
    try {
      const options = { timeout: TIMEOUT_MS, consistency: 'lease' } as const
      const cache = await connect(cluster.endpoints, { ...options, nearCacheBytes: 0 })
      const near = await connect(cluster.endpoints, { ...options, nearCacheBytes: NEAR_CACHE_BYTES })
      for (const [name, measure] of Object.entries(measurements)) {
        if (!wanted.includes(name)) continue
        const stats = await measure({ cache, near, ...sizes })
        printLine(`${formatStats(name, stats)}\n`)
        misses.push(...missedTargets(stats))
      }
      await Promise.all([cache.close(), near.close()])
    } finally {
      await cluster.kill()
    }
    return misses
  },
})
