// The clusters and helpers that all measurements of the `near` run share.
import type { QuorateCluster } from '@quorate/harness'
import type { NodeStatus } from '@quorate/node'
import { startCluster } from '../../systems/quorate.ts'
import { NearBenchClient, TIMEOUT_MS } from './clients.ts'

/** The clusters have one shard, so that one fault hits every key. */
export const SHARD = 1

export interface RunOptions {
  readonly rounds: number
  readonly seconds: number
  readonly keys: number
  readonly programs: number
  readonly writeSeconds: number
}

export class NearBenchClusters {
  readonly #directory: string
  readonly #clusters = new Map<boolean, QuorateCluster>()

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Returns the cluster for clients with near caches, or the cluster that never sees a near cache. The first call starts it. */
  async cluster(isNear: boolean): Promise<QuorateCluster> {
    const known = this.#clusters.get(isNear)
    if (known !== undefined) return known
    const cluster = await startCluster({ shards: 1, directory: this.#directory })
    this.#clusters.set(isNear, cluster)
    if (isNear) {
      // Use a near cache once up front, because the first grant waits for a log entry, which would distort a measurement.
      const first = await NearBenchClient.open(cluster.endpoints)
      await first.readUntilCached('first')
      await first.cache.close()
    }
    return cluster
  }

  async end(): Promise<void> {
    for (const cluster of this.#clusters.values()) await cluster.kill()
  }
}

/** Sums a count over all nodes. */
export async function countOf(
  cluster: QuorateCluster,
  count: (status: NodeStatus) => number,
): Promise<number> {
  const statuses = await cluster.waitFor(
    'every node answers',
    TIMEOUT_MS,
    ({ length }) => length === cluster.machines.length,
  )
  return statuses.reduce((sum, status) => sum + count(status), 0)
}
