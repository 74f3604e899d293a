// Floods one rate limit from several processes: its speed beside `incr`, and its bound through a failover (docs/guide/rate-limits.md).
//
// Eight processes call one key on three nodes. The run fails if any window allowed more than `max`.
import type { NodeStatus } from '@quorate/node'
import { setTimeout as sleep } from 'node:timers/promises'
import { amount, checkRun, count, type NamedRun, printLine, type QuorateCluster } from '@quorate/harness'
import { BenchChild } from '../bench-child.ts'
import { startCluster } from '../quorate/cluster.ts'
import type { Flood, FloodResult } from './limit-client.ts'
import { atLeast, atMost, formatStats, missedTargets, reportOnly, type Stat } from './stat.ts'

/** Runs the default load with these changes in every process. */
type FloodAll = (changes: Partial<Flood>) => Promise<FloodResult[]>

const TIMEOUT_MS = 60_000
/** Longer than an election, so that a new leader that forgot the count would exceed `max`. */
const WINDOW_MS = 3_000
const FAILOVER_SECONDS = 12

export const limitBenchmark: NamedRun = checkRun({
  name: 'limit',
  about: 'flood one rate limit through a failover, and measure its calls per second beside incr',
  flags: {
    processes: count('number of client processes', 8),
    inFlight: count('calls in flight in each process', 100),
    max: count('calls that a window of 3 s allows', 1_000),
    seconds: amount('how long to measure each rate', 5),
  },
  check: async ({ processes, inFlight, max, seconds }, directory) => {
    const cluster = await startCluster({ shards: 1, directory })
    const children = Array.from({ length: processes }, () => new BenchChild<Flood, FloodResult>('limit'))
    try {
      const { endpoints } = cluster
      const rule = { max, window: WINDOW_MS }
      const load: Flood = { do: 'limit', endpoints, key: 'limit', rule, seconds, inFlight, isRecorded: false }
      const flood: FloodAll = (changes) =>
        Promise.all(children.map((child) => child.request({ ...load, ...changes })))
      const stats = [...(await measureRates(flood)), ...(await checkFailover(cluster, flood, max))]
      printLine(formatStats(`${processes} processes, one key`, stats))
      return missedTargets(stats)
    } finally {
      await Promise.all([cluster.kill(), ...children.map((child) => child.kill())])
    }
  },
})

async function measureRates(flood: FloodAll): Promise<Stat[]> {
  const loads: Record<string, Partial<Flood>> = {
    incr: { do: 'incr' },
    'limit, all allowed': { rule: { max: Number.MAX_SAFE_INTEGER, window: WINDOW_MS } },
    'limit, flooded': {},
  }
  const stats: Stat[] = []
  for (const [key, load] of Object.entries(loads)) {
    // The first round warms up the compiler and fills the buckets.
    await flood({ ...load, key, seconds: WINDOW_MS / 1_000 })
    const results = await flood({ ...load, key })
    stats.push(
      reportOnly(
        key,
        results.reduce((sum, { perSecond }) => sum + perSecond, 0),
        '/s',
      ),
    )
  }
  return stats
}

async function checkFailover(cluster: QuorateCluster, flood: FloodAll, max: number): Promise<Stat[]> {
  const [results, killedAt] = await Promise.all([
    flood({ seconds: FAILOVER_SECONDS, isRecorded: true }),
    sleep(WINDOW_MS * 1.1).then(() => killLeader(cluster)),
  ])
  const times = results.flatMap(({ allowedAt }) => allowedAt).toSorted((one, other) => one - other)
  const before = times.filter((time) => time <= killedAt).length
  return [
    atLeast('allowed before the leader was killed', before, 1, ''),
    atLeast('allowed afterwards', times.length - before, 1, ''),
    atLeast(
      'calls that were retried',
      results.reduce((sum, { retried }) => sum + retried, 0),
      1,
      '',
    ),
    atMost('most allowed in any window', fullestWindow(times), max, ''),
  ]
}

/** Kills the shard's leader, and returns the wall-clock time, which the log clock follows. */
async function killLeader(cluster: QuorateCluster): Promise<number> {
  const statuses = await cluster.waitFor('the shard has a leader', TIMEOUT_MS, (all) => all.some(isLeader))
  for (const { id } of statuses.filter(isLeader)) await cluster.machine(id).kill()
  return Date.now()
}

const isLeader = ({ shards }: NodeStatus): boolean =>
  shards.some(({ group, role }) => group > 0 && role === 'leader')

/** Returns the highest number of these ascending times that lie within one window. */
function fullestWindow(times: readonly number[]): number {
  let fullest = 0
  let first = 0
  for (const [last, time] of times.entries()) {
    while ((times[first] ?? time) <= time - WINDOW_MS) first += 1
    fullest = Math.max(fullest, last - first + 1)
  }
  return fullest
}
