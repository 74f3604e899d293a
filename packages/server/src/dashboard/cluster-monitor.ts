// Polls the cluster for the dashboard. One poll serves all viewers, and no polling happens while there are no viewers.
import { type CallOptions, fetchClusterInfo, type InspectedClient, type Sample } from '@quorate/inspection'
import { type SharedOverview, buildOverview } from './overview.ts'
import { locationsOf } from './placement.ts'

/** A node that does not respond within this time is shown as unreachable. */
const POLL_TIMEOUT_MS = 2000
/** The timeout of other requests. It outlasts an election, and ends before the browser gives up. */
const REQUEST_TIMEOUT_MS = 8000
/** The cluster connection is closed after this long without a request from the page. */
const IDLE_MS = 15_000
/** An unreadable cluster plan is only reported after this long, because it is also unreadable while the meta group elects a leader. */
const PLAN_GRACE_MS = 10_000
/** The cached overview expires this much early, so that a browser that polls slightly ahead of time still gets fresh data. */
const EARLY_MS = 100

export class ClusterMonitor {
  readonly #connect: () => Promise<InspectedClient>
  readonly #closed = new AbortController()
  #cache: Promise<InspectedClient> | null = null
  #pendingPoll: Promise<SharedOverview> | null = null
  #last: { readonly sample: Sample; readonly overview: SharedOverview } | null = null
  #planSeenAt = -Infinity
  /** The last known node locations. They are kept while the plan is unreadable, so that an election does not rearrange the diagram. */
  #locations: ReturnType<typeof locationsOf> = new Map()
  #idleTimer: NodeJS.Timeout | undefined

  constructor(connect: () => Promise<InspectedClient>) {
    this.#connect = connect
  }

  /** True while the dashboard is open in any browser. */
  get hasViewers(): boolean {
    return this.#cache !== null
  }

  /** Runs another request from the page on the monitor's cluster connection. */
  async withClient<T>(work: (cache: InspectedClient, call: CallOptions) => Promise<T>): Promise<T> {
    this.#resetIdleTimer()
    return work(await this.#connected(), { timeout: REQUEST_TIMEOUT_MS, signal: this.#closed.signal })
  }

  /** Resolves with an overview that is at most one second old, or older for a large cluster. Rejects if the cluster is unreachable. */
  poll(): Promise<SharedOverview> {
    this.#resetIdleTimer()
    if (this.#last !== null) {
      const { sample, overview } = this.#last
      if (performance.now() - sample.atMs < overview.askAgainMs - EARLY_MS) return Promise.resolve(overview)
    }
    this.#pendingPoll ??= this.#poll().finally(() => (this.#pendingPoll = null))
    return this.#pendingPoll
  }

  /** Starts a poll while the browser is still loading the page. Errors are ignored, because the browser's own request will report them. */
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

  #connected(): Promise<InspectedClient> {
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
    if (typeof info.view !== 'string' || this.#planSeenAt === -Infinity) this.#locations = locationsOf(info)
    const built = buildOverview(info, this.#last?.sample ?? null, sample, reportsMissingPlan)
    const overview = {
      ...built,
      nodes: built.nodes.map((node) => ({ ...node, ...this.#locations.get(node.name) })),
    }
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
