// Measures the longest read and write latency after `kill -9` of a leader and after a leadership transfer, with and without near caches.
import type { Cache } from '@quorate/client'
import { setTimeout as sleep } from 'node:timers/promises'
import { percentile, type QuorateCluster } from '@quorate/harness'
import { leaseClient, probe, NearBenchClient, TIMEOUT_MS } from './clients.ts'
import { type Stat, formatQuantity } from '../stat.ts'
import { SHARD, type RunOptions, type NearBenchClusters } from './clusters.ts'

/** Must exceed 600 ms. For that long, a node treats a key's change as recent, and a new leader may delay its answers. */
const SETTLE_MS = 800
const PROBES = ['read of an unchanged key', 'read of a changing key', 'write'] as const

/** Forces a leader change, and resolves once the fault has been injected. */
type Fault = (cluster: QuorateCluster, leader: string, client: Cache) => Promise<unknown>

const faults: Readonly<Record<string, Fault>> = {
  'kill -9': (cluster, leader) => cluster.machine(leader).kill(),
  'leader transfer': ({ machines }, leader, { admin }) =>
    admin.transferLeader(SHARD, machines.find(({ name }) => name !== leader)?.name),
}

export async function measureGaps(clusters: NearBenchClusters, { rounds }: RunOptions): Promise<Stat[]> {
  const stats: Stat[] = []
  for (const [name, fault] of Object.entries(faults))
    for (const isNear of [true, false]) {
      const cluster = await clusters.cluster(isNear)
      const all: number[][] = []
      for (let round = 0; round < rounds; round += 1) all.push(await measureRound(cluster, isNear, fault))
      for (const [at, what] of PROBES.entries()) {
        const gaps = all.map((round) => round[at] ?? NaN)
        const [min, median, max] = [0, 0.5, 1].map((quantile) =>
          formatQuantity(percentile(gaps, quantile), ''),
        )
        stats.push({
          what: `${name}, ${isNear ? 'with' : 'without'} near caches: ${what}`,
          seen: `${median} ms (${min} to ${max})`,
        })
      }
    }
  return stats
}

/**
 * Resolves with the longest latency for each of `PROBES`. Each probe has its own client, because operations batched into one request would
 * delay each other.
 */
async function measureRound(cluster: QuorateCluster, isNear: boolean, fault: Fault): Promise<number[]> {
  const { endpoints } = cluster
  const writer = await leaseClient(endpoints, false)
  await writer.set('quiet', 'old')
  const [quiet, changing] = [await openReader(endpoints, isNear), await openReader(endpoints, isNear)]
  const operations = [() => quiet.get('quiet'), () => changing.get('changing'), () => writer.incr('changing')]
  const end = new AbortController()
  const inject = async (): Promise<void> => {
    await sleep(SETTLE_MS)
    await fault(cluster, await leaderOf(cluster), writer)
    // Wait for the failover to finish: a write issued after the fault only completes once the new leader has stopped delaying answers.
    await writer.set('after', 'new')
    await sleep(SETTLE_MS / 4)
  }
  const [durations] = await Promise.all([
    Promise.all(operations.map((operation) => probe(operation, end.signal))),
    inject().finally(() => end.abort()),
  ])
  await Promise.all([writer, quiet, changing].map((cache) => cache.close()))
  await cluster.start(TIMEOUT_MS)
  return durations.map((all) => Math.max(...all))
}

async function openReader(endpoints: readonly string[], isNear: boolean): Promise<Cache> {
  if (!isNear) return leaseClient(endpoints, false)
  const reader = await NearBenchClient.open(endpoints)
  await reader.readUntilCached('quiet')
  return reader.cache
}

async function leaderOf(cluster: QuorateCluster): Promise<string> {
  const leader = (await cluster.statuses()).find(({ shards }) =>
    shards.some(({ group, role }) => group === SHARD && role === 'leader'),
  )
  if (leader === undefined) throw new Error('the shard has no leader before the fault')
  return leader.id
}
