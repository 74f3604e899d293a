// An application that keeps writing new keys, with Quorate's client and with ioredis. Both have their default options.
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cache, connect } from '@quorate/client'
import { messageOf } from '@quorate/runtime'
import { Redis } from 'ioredis'

const PAUSE_MS = 50

export class WritingApplication {
  readonly cache: Cache
  readonly acknowledged: string[] = []
  /** One message for each write that failed. */
  readonly failures: string[] = []
  readonly #redis: Redis
  readonly #writers: Promise<unknown>
  readonly #stopped = new AbortController()

  static async start(quorateUrl: string, redisUrl: string): Promise<WritingApplication> {
    return new WritingApplication(await connect(quorateUrl), new Redis(redisUrl))
  }

  private constructor(cache: Cache, redis: Redis) {
    this.cache = cache
    this.#redis = redis
    // ioredis connects again by itself, and rejects a command that it gives up.
    redis.on('error', () => {})
    this.#writers = Promise.all([
      this.#write('native', (key) => cache.set(key, key)),
      this.#write('ioredis', (key) => redis.set(key, key)),
    ])
  }

  /** Stops writing, and resolves with the acknowledged keys that the cluster does not have. */
  async finish(): Promise<string[]> {
    this.#stopped.abort()
    await this.#writers
    const lost: string[] = []
    for (const key of this.acknowledged) if ((await this.#redis.exists(key)) === 0) lost.push(key)
    return lost
  }

  async close(): Promise<void> {
    this.#stopped.abort()
    this.#redis.disconnect()
    await this.cache.close()
  }

  async #write(client: string, set: (key: string) => Promise<unknown>): Promise<void> {
    for (let count = 0; !this.#stopped.signal.aborted; count += 1) {
      const key = `${client}-${count}`
      await set(key).then(
        () => this.acknowledged.push(key),
        (error: unknown) => this.failures.push(`${key}: ${messageOf(error)}`),
      )
      await sleep(PAUSE_MS)
    }
  }
}
