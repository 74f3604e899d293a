// An application that keeps writing new keys, with Quorate's client and with ioredis. Both have their default options.
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cache, connect } from '@quorate/client'
import { messageOf } from '@quorate/runtime'
import { Redis } from 'ioredis'

const PAUSE_MS = 50

interface Client {
  set(key: string, value: string): Promise<unknown>
  get(key: string): Promise<unknown>
}

interface Write {
  readonly client: Client
  /** The key is also the value. */
  readonly key: string
}

export class WritingApplication {
  readonly cache: Cache
  readonly acknowledged: Write[] = []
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
    this.#writers = Promise.all([this.#write('native', cache), this.#write('ioredis', redis)])
  }

  /** Stops writing, and resolves with the acknowledged keys whose values the cluster does not have. */
  async finish(): Promise<string[]> {
    this.#stopped.abort()
    await this.#writers
    const lost: string[] = []
    // Each client reads its own writes, because the keys of Quorate's client are not those of the plain Redis port.
    for (const { client, key } of this.acknowledged) if ((await client.get(key)) !== key) lost.push(key)
    return lost
  }

  async close(): Promise<void> {
    this.#stopped.abort()
    this.#redis.disconnect()
    await this.cache.close()
  }

  async #write(name: string, client: Client): Promise<void> {
    for (let count = 0; !this.#stopped.signal.aborted; count += 1) {
      const key = `${name}-${count}`
      await client.set(key, key).then(
        () => this.acknowledged.push({ client, key }),
        (error: unknown) => this.failures.push(`${key}: ${messageOf(error)}`),
      )
      await sleep(PAUSE_MS)
    }
  }
}
