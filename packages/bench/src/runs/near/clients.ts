// Clients for the measurements of near caches, and a probe that repeats an operation.
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cache, connect } from '@quorate/client'
import { waitFor } from '@quorate/harness'

export const NEAR_CACHE_BYTES = 67_108_864
export const TIMEOUT_MS = 30_000
const PROBE_PAUSE_MS = 2

/** Connects a client whose reads are `lease` reads, with or without a near cache. */
export const leaseClient = (endpoints: readonly string[], isNear: boolean): Promise<Cache> =>
  connect(endpoints, {
    consistency: 'lease',
    nearCacheBytes: isNear ? NEAR_CACHE_BYTES : 0,
    timeout: TIMEOUT_MS,
  })

/**
 * A near cache client that tracks whether each answer came from a node. Its observer adds overhead, so do not use it to benchmark reads.
 */
export class NearBenchClient {
  readonly cache: Cache
  readonly #counts: { fromNode: number }

  private constructor(cache: Cache, counts: { fromNode: number }) {
    this.cache = cache
    this.#counts = counts
  }

  static async open(endpoints: readonly string[]): Promise<NearBenchClient> {
    const counts = { fromNode: 0 }
    const cache = await connect(endpoints, {
      consistency: 'lease',
      nearCacheBytes: NEAR_CACHE_BYTES,
      timeout: TIMEOUT_MS,
      observer: ({ attempts }) => void (counts.fromNode += attempts === 0 ? 0 : 1),
    })
    return new NearBenchClient(cache, counts)
  }

  /**
   * Reads the key until it is served from the near cache. The first call on a cluster takes longer, because the cluster must raise its
   * feature level and enable near cache tracking for the shard.
   */
  async readUntilCached(key: string): Promise<void> {
    const isCached = await waitFor(async () => {
      await this.cache.get(key)
      const before = this.#counts.fromNode
      await this.cache.get(key)
      return this.#counts.fromNode === before ? true : null
    }, TIMEOUT_MS)
    if (isCached === null) throw new Error(`${key} was never served from the near cache`)
  }
}

/** Resolves with the duration of the operation in ms. */
export async function timed(operation: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await operation()
  return performance.now() - startMs
}

/** Repeats an operation sequentially until `end` is aborted, and resolves with the durations in ms. Rejects if an operation fails. */
export async function probe(
  operation: () => Promise<unknown>,
  end: AbortSignal,
  pauseMs: number = PROBE_PAUSE_MS,
): Promise<number[]> {
  const durations: number[] = []
  while (!end.aborted) {
    durations.push(await timed(operation))
    await sleep(pauseMs)
  }
  return durations
}
