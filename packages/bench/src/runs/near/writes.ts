// Measures the cost of near caches for writers, with writes to keys that clients have cached, and a counter that all clients read and
// write.
import { percentile, type QuorateCluster } from '@quorate/harness'
import { leaseClient, timed } from './clients.ts'
import { atLeast, atMost, type Stat, reportOnly, advisory } from '../stat.ts'
import { ClientProcess } from './client-process.ts'
import { countOf, type RunOptions, type NearBenchClusters } from './clusters.ts'

/** Keys are cached and then written in blocks of this size. A block must finish within 10 s, after which an unused near cache expires. */
const BLOCK_KEYS = 250
const PROCESSES = 2
const VALUE = 'x'.repeat(100)
/** The allowed slowdown of a write, depending on whether one client or many clients have cached its key. */
const FACTOR_MAX = { one: 1.1, many: 2 }
const COUNTING_CLIENTS = 8
const COUNTER_RATIO_MIN = 0.95

export async function measureWrites(clusters: NearBenchClusters, sizes: RunOptions): Promise<Stat[]> {
  const cluster = await clusters.cluster(true)
  const stats: Stat[] = []
  for (const clients of new Set([1, sizes.programs]))
    stats.push(...(await writeCachedKeys(cluster, clients, sizes)))
  return stats
}

/**
 * Writes sequentially, alternating between a cached and an uncached key, so that both are measured under the same disk and machine load.
 */
async function writeCachedKeys(
  cluster: QuorateCluster,
  clients: number,
  { keys, writeSeconds }: RunOptions,
): Promise<Stat[]> {
  const writer = await leaseClient(cluster.endpoints, false)
  const programs = await ClientProcess.start(cluster.endpoints, { clients, processes: PROCESSES })
  await Promise.all(programs.map((program) => program.request({ do: 'remember', key: 'first' })))
  const invalidations = () => countOf(cluster, ({ near }) => near.recalls)
  const waits = () => countOf(cluster, ({ near }) => near.waits.counts.reduce((sum, count) => sum + count, 0))
  const [invalidationsBefore, waitsBefore] = [await invalidations(), await waits()]
  const cached: number[] = []
  const plain: number[] = []
  const endMs = performance.now() + writeSeconds * 1000
  do {
    const length = Math.min(BLOCK_KEYS, keys - cached.length)
    const block = Array.from({ length }, (_, index) => `${clients}:${cached.length + index}`)
    await Promise.all(block.flatMap((key) => [writer.set(key, VALUE), writer.set(`plain:${key}`, VALUE)]))
    await Promise.all(programs.map((program) => program.request({ do: 'read', keys: block })))
    for (const key of block) {
      cached.push(await timed(() => writer.set(key, VALUE)))
      plain.push(await timed(() => writer.set(`plain:${key}`, VALUE)))
    }
  } while (cached.length < keys && performance.now() < endMs)
  const [invalidated, waited] = [(await invalidations()) - invalidationsBefore, (await waits()) - waitsBefore]
  await Promise.all([writer.close(), ...programs.map((program) => program.close())])

  const who = clients === 1 ? 'read by 1 program' : `read by ${clients} programs`
  const factorMax = clients === 1 ? FACTOR_MAX.one : FACTOR_MAX.many
  return [
    reportOnly(`${who}: cached keys written`, cached.length, ''),
    ...[50, 99].flatMap((percent) => {
      const [near, far] = [percentile(cached, percent / 100), percentile(plain, percent / 100)]
      return [
        reportOnly(`${who}: p${percent} of a cached key`, near, 'ms'),
        reportOnly(`${who}: p${percent} of an uncached key`, far, 'ms'),
        advisory(atMost(`${who}: p${percent}, cached relative to uncached`, near / far, factorMax, 'times')),
      ]
    }),
    // Fewer invalidations would mean that the clients had not cached the keys, so the latencies above would be too optimistic.
    atLeast(
      `${who}: invalidations per write, each acknowledged`,
      invalidated / cached.length,
      0.95 * clients,
      '',
    ),
    reportOnly(`${who}: writes that waited for an invalidation`, (100 * waited) / cached.length, '%'),
  ]
}

export async function measureCounter(
  clusters: NearBenchClusters,
  { rounds, seconds }: RunOptions,
): Promise<Stat[]> {
  const start = async (isNear: boolean) => {
    const { endpoints } = await clusters.cluster(isNear)
    const programs = await ClientProcess.start(endpoints, {
      clients: COUNTING_CLIENTS,
      processes: PROCESSES,
      isNear,
    })
    // Cache a key first, to enable near cache tracking for the shard. Otherwise its writes would skip the wait for invalidations.
    if (isNear)
      await Promise.all(programs.map((program) => program.request({ do: 'remember', key: 'first' })))
    return { programs, rates: [] as number[] }
  }
  const [near, plain] = [await start(true), await start(false)]
  // Round 0 is a warm-up. The order alternates each round, so that any drift in the machine's speed affects both sides equally.
  for (let round = 0; round <= 2 * rounds; round += 1)
    for (const { programs, rates } of round % 2 === 0 ? [near, plain] : [plain, near]) {
      const counts = await Promise.all(
        programs.map((program) => program.request({ do: 'count', key: 'counter', seconds })),
      )
      if (round > 0) rates.push(counts.reduce((sum, count) => sum + count, 0) / seconds)
    }
  await Promise.all([...near.programs, ...plain.programs].map((program) => program.close()))
  const [withNear, without] = [percentile(near.rates, 0.5), percentile(plain.rates, 0.5)]
  return [
    reportOnly(`${COUNTING_CLIENTS} clients get and incr, with near caches`, withNear, '/s'),
    reportOnly(`${COUNTING_CLIENTS} clients get and incr, without`, without, '/s'),
    advisory(atLeast('rate with near caches relative to without', withNear / without, COUNTER_RATIO_MIN, '')),
  ]
}
