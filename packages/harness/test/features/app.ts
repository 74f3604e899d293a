// An application of a cluster, with the three ways in which users reach it: Quorate's client, a Redis client and the command.
import { IN_ALL_STORES } from '@quorate/protocol'
import { type Cache, connect } from '@quorate/client'
import { Redis } from 'ioredis'
import { outputOf } from '../../src/shared/os/restartable-process.ts'
import { storedBytes } from '../../src/shared/workload/stored-bytes.ts'
import { portKindOf, selectedNumberOf } from '../../src/shared/workload/tenant.ts'
import type { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'
import { launcher } from '../../src/real/store/quorate-serve.ts'

export const TIMEOUT_MS = 60_000

export class App {
  readonly cache: Cache
  /** If true, `redis(0)` to `redis(15)` mean the plain port's databases too. */
  usesOnlyPlainPort = false
  readonly #cluster: QuorateCluster
  readonly #token: string | undefined
  readonly #connections: Redis[] = []

  private constructor(cache: Cache, cluster: QuorateCluster, token: string | undefined) {
    this.cache = cache
    this.#cluster = cluster
    this.#token = token
  }

  static async open(cluster: QuorateCluster, token?: string): Promise<App> {
    return new App(await connect(cluster.endpoints, { timeout: TIMEOUT_MS, token }), cluster, token)
  }

  get redisUrl(): string {
    return `redis://${this.#cluster.machine('n1').address('redis').listen}`
  }

  /**
   * Opens a connection to a stored database: 0 to 15 at the cluster port, and 16 to 31 at the plain port. It does not reconnect, so open
   * one for each step.
   */
  redis(database = 0): Redis {
    const isPlain = this.usesOnlyPlainPort || portKindOf(database) === 'plain'
    const { listen } = this.#cluster.machine('n1').address(isPlain ? 'redis' : 'redis-cluster')
    const redis = new Redis(`redis://${listen}/${selectedNumberOf(database)}`, {
      password: this.#token,
      retryStrategy: () => null,
    })
    this.#connections.push(redis)
    return redis
  }

  /** Runs a command, and resolves with its output. Rejects unless it exits 0. */
  quorate(...args: string[]): Promise<string> {
    const env = {
      ...process.env,
      QUORATE_ENDPOINTS: this.#cluster.endpoints.join(),
      QUORATE_TIMEOUT: `${TIMEOUT_MS}ms`,
      QUORATE_TOKEN: this.#token,
    }
    return outputOf(process.execPath, [launcher, ...args], { env })
  }

  /** Lists all keys of the cluster, whichever codec wrote them. A scan does not count as a use, so it saves no entry from eviction. */
  async keys(): Promise<string[]> {
    const raw = await connect(this.#cluster.endpoints, {
      timeout: TIMEOUT_MS,
      token: this.#token,
      codec: storedBytes,
    })
    try {
      const keys = []
      for await (const { key } of raw.scan('', IN_ALL_STORES)) keys.push(key)
      return keys
    } finally {
      await raw.close()
    }
  }

  async close(): Promise<void> {
    for (const redis of this.#connections) redis.disconnect()
    await this.cache.close()
  }
}
