// Looks at a cluster for all who have the page open: one look serves them all, and nobody looks when nobody asks.
import type { Cache, CallOptions } from '../context.ts'
import { fetchClusterInfo } from '../doctor/fetch-cluster-info.ts'
import type { Sample } from '../top/sample.ts'
import { type SharedOverview, buildOverview } from './overview.ts'

/** A node that hangs is shown as such after this time. */
const POLL_TIMEOUT_MS = 2000
/** The connection to the cluster is closed when nobody has asked for so long. */
const IDLE_MS = 15_000
/** For so long nobody is told that the plan cannot be seen, as it is while the meta group elects a leader. */
const PLAN_GRACE_MS = 10_000
/** Pages do not ask at the same moment, and one that is a little early must not get the old picture. */
const EARLY_MS = 100

export class PageClusterMonitor {
  readonly #connect: () => Promise<Cache>
  readonly #closed = new AbortController()
  #cache: Promise<Cache> | null = null
  #pendingPoll: Promise<SharedOverview> | null = null
  #last: { readonly sample: Sample; readonly overview: SharedOverview } | null = null
  #planSeenAt = -Infinity
  #idleTimer: NodeJS.Timeout | undefined

  constructor(connect: () => Promise<Cache>) {
    this.#connect = connect
  }

  /** True while somebody has the page open. */
  get hasViewers(): boolean {
    return this.#cache !== null
  }

  /** Does something else for a viewer, with the same connection. */
  async withClient<T>(work: (cache: Cache, call: CallOptions) => Promise<T>): Promise<T> {
    this.#resetIdleTimer()
    return work(await this.#connected(), { timeout: POLL_TIMEOUT_MS, signal: this.#closed.signal })
  }

  /** Resolves with a picture that is a second old at most, or older for a large cluster. Rejects if the cluster cannot be reached. */
  poll(): Promise<SharedOverview> {
    this.#resetIdleTimer()
    if (this.#last !== null) {
      const { sample, overview } = this.#last
      if (performance.now() - sample.atMs < overview.askAgainMs - EARLY_MS) return Promise.resolve(overview)
    }
    this.#pendingPoll ??= this.#poll().finally(() => (this.#pendingPoll = null))
    return this.#pendingPoll
  }

  /** Begins the look that a browser is going to ask for, while the browser still loads the page. That question reports a failure. */
  prefetch(): void {
    this.poll().catch(() => undefined)
  }

  async close(): Promise<void> {
    this.#closed.abort()
    clearTimeout(this.#idleTimer)
    await this.#disconnect()
  }

  #resetIdleTimer(): void {
    clearTimeout(this.#idleTimer)
    this.#idleTimer = setTimeout(() => void this.#disconnect(), IDLE_MS).unref()
  }

  #connected(): Promise<Cache> {
    this.#cache ??= this.#connect().catch((error: unknown) => {
      this.#cache = null
      throw error
    })
    return this.#cache
  }

  async #poll(): Promise<SharedOverview> {
    const { signal } = this.#closed
    const cache = await this.#connected()
    const info = await fetchClusterInfo(cache, { timeout: POLL_TIMEOUT_MS, signal })
    const sample = { atMs: performance.now(), nodes: info.nodes }
    if (typeof info.view !== 'string') this.#planSeenAt = sample.atMs
    const reportsMissingPlan = sample.atMs - this.#planSeenAt > PLAN_GRACE_MS
    const overview = buildOverview(info, this.#last?.sample ?? null, sample, reportsMissingPlan)
    this.#last = { sample, overview }
    return overview
  }

  async #disconnect(): Promise<void> {
    const cache = this.#cache
    this.#cache = null
    this.#last = null
    await cache?.then((one) => one.close()).catch(() => undefined)
  }
}
