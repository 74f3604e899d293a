// The pool of Quorate clients that the Redis server uses. There is one client per token, shared by all connections with that token.
import { type Cache, QuorateError } from '@quorate/client'
import type { Timer, Timers } from '@quorate/runtime'
import { backgroundTimer } from './port-runtime.ts'

/** Connects with this token, or without one. */
export type Connect = (token: string | null) => Promise<Cache>

/** An unused client is kept for this long, because many programs reconnect for each request. */
const IDLE_TIMEOUT_MS = 60_000

interface PooledClient {
  /** Null after a failed attempt to connect and after a revocation, so that the next `acquire` connects again. */
  cache: Promise<Cache> | null
  isConnected: boolean
  refCount: number
  idle: Timer | null
}

export class ClientPool {
  readonly #timers: Timers
  readonly #connect: Connect
  readonly #shared = new Map<string | null, PooledClient>()
  #isClosed = false

  constructor(timers: Timers, connect: Connect) {
    this.#timers = timers
    this.#connect = connect
  }

  /** Resolves with the client for this token. The caller must call `release` afterwards, even if the promise rejects. */
  acquire(token: string | null): Promise<Cache> {
    if (this.#isClosed) return Promise.reject(new QuorateError('CLOSED', 'not-done', 'the node is stopping'))
    const shared = this.#shared.get(token) ?? { cache: null, isConnected: false, refCount: 0, idle: null }
    shared.idle?.cancel()
    shared.idle = null
    shared.refCount += 1
    this.#shared.set(token, shared)
    return (shared.cache ??= this.#open(token, shared))
  }

  release(token: string | null): void {
    const shared = this.#shared.get(token)
    if (shared === undefined) return
    shared.refCount -= 1
    if (shared.refCount > 0) return
    if (shared.cache === null) this.#shared.delete(token)
    else shared.idle = backgroundTimer(this.#timers, IDLE_TIMEOUT_MS, () => void this.#end(token, shared))
  }

  /** Closes the clients of revoked tokens, which would go on dialling. A client that is still connecting may have a new token, and stays. */
  closeRevoked(isRefused: (token: string) => boolean): void {
    for (const [token, shared] of this.#shared)
      if (token !== null && shared.isConnected && isRefused(token)) void this.#end(token, shared)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#shared].map(([token, shared]) => this.#end(token, shared)))
  }

  #open(token: string | null, shared: PooledClient): Promise<Cache> {
    const connecting = this.#connect(token)
    void connecting.then(
      () => (shared.isConnected = true),
      () => this.#end(token, shared),
    )
    return connecting
  }

  /** The entry stays while it has references, or their `release` would count against a later client of the same token. */
  async #end(token: string | null, shared: PooledClient): Promise<void> {
    shared.idle?.cancel()
    if (shared.refCount === 0 && this.#shared.get(token) === shared) this.#shared.delete(token)
    const ending = shared.cache
    shared.cache = null
    shared.isConnected = false
    // A stopping node must not wait for a shard, and a revoked token must not go on writing.
    await ending?.then(
      (cache) => cache.close({ timeout: 0 }),
      () => undefined,
    )
  }
}
