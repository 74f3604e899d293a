// The pool of Quorate clients that the Redis server uses. There is one client per token, shared by all connections with that token.
import { type Cache, QuorateError } from '@quorate/client'

/** Connects with this token, or without one. */
export type Connect = (token: string | null) => Promise<Cache>

/** An unused client is kept for this long, because many programs reconnect for each request. */
const IDLE_TIMEOUT_MS = 60_000

interface PooledClient {
  readonly cache: Promise<Cache>
  refCount: number
  idle: NodeJS.Timeout | null
}

export class ClientPool {
  readonly #connect: Connect
  readonly #shared = new Map<string | null, PooledClient>()
  #isClosed = false

  constructor(connect: Connect) {
    this.#connect = connect
  }

  /** Resolves with the client for this token. The caller must call `release` afterwards, even if the promise rejects. */
  acquire(token: string | null): Promise<Cache> {
    if (this.#isClosed) return Promise.reject(new QuorateError('CLOSED', 'not-done', 'the node is stopping'))
    const shared = this.#shared.get(token) ?? { cache: this.#connect(token), refCount: 0, idle: null }
    if (shared.idle !== null) clearTimeout(shared.idle)
    shared.idle = null
    shared.refCount += 1
    this.#shared.set(token, shared)
    return shared.cache
  }

  release(token: string | null): void {
    const shared = this.#shared.get(token)
    if (shared === undefined) return
    shared.refCount -= 1
    if (shared.refCount > 0) return
    // Drop a client that failed to connect, so that the next command retries immediately.
    shared.cache.catch(() => this.#end(token, shared))
    shared.idle = setTimeout(() => void this.#end(token, shared), IDLE_TIMEOUT_MS).unref()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#shared].map(([token, shared]) => this.#end(token, shared)))
  }

  async #end(token: string | null, shared: PooledClient): Promise<void> {
    if (shared.idle !== null) clearTimeout(shared.idle)
    if (this.#shared.get(token) === shared) this.#shared.delete(token)
    await shared.cache.then(
      (cache) => cache.close(),
      () => undefined,
    )
  }
}
