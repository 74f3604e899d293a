// Clients for the measurements of near caches, and a probe that repeats an operation.
import { type Cache, connect } from '@quorate/client'
import { setTimeout as sleep } from 'node:timers/promises'
import { waitFor } from '../../lab/wait-for.ts'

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

/** A client with a near cache that knows where its answers came from. Its observer costs time, so it is not for measuring reads. */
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

  /** Reads the key until the answer comes from memory. The first grant of a cluster waits for its level and for the mark. */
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

/** Resolves with the duration of the operation, ms. */
export async function timed(operation: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await operation()
  return performance.now() - startMs
}

/** Repeats an operation until `end`, one at a time, and resolves with the durations in ms. Rejects if an operation fails. */
export async function probe(operation: () => Promise<unknown>, end: AbortSignal): Promise<number[]> {
  const durations: number[] = []
  while (!end.aborted) {
    durations.push(await timed(operation))
    await sleep(PROBE_PAUSE_MS)
  }
  return durations
}
