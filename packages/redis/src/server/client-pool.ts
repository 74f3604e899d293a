// The clients of Quorate behind the door: one for each token, shared by all who give it.
import { type Cache, QuorateError } from '@quorate/client'

/** Connects with this token, or without one. */
export type Connect = (token: string | null) => Promise<Cache>

/** A client stays for so long without a user: many programs connect anew for each request. */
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

  /** Resolves with the client. `release` has to follow, also after a failure. */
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
    // A client that could not connect is not kept: the next command tries again at once.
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
