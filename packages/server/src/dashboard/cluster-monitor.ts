// Polls the cluster for the dashboard. One poll serves all viewers, and no polling happens while there are no viewers.
import {
  type CallOptions,
  fetchClusterInfo,
  type InspectedClient,
  type ListedNode,
} from '@quorate/inspection'
import type { HistoryReader } from '@quorate/protocol'
import { mergeHistories } from './history.ts'
import { type NamedHistory, updateHistories } from './node-histories.ts'
import { type SharedOverview, buildOverview } from './overview.ts'
import { locationsOf } from './placement.ts'
import { StartingShards } from './starting-shards.ts'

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

interface Poll {
  readonly atMs: number
  readonly nodes: readonly ListedNode[]
  readonly histories: readonly NamedHistory[]
  readonly overview: SharedOverview
}

export class ClusterMonitor {
  readonly #endedRuns: readonly NamedHistory[]
  readonly #connect: () => Promise<InspectedClient>
  readonly #closed = new AbortController()
  #cache: Promise<InspectedClient> | null = null
  #pendingPoll: Promise<SharedOverview> | null = null
  #last: Poll | null = null
  #planSeenAt = -Infinity
  readonly #starting = new StartingShards()
  /** The last known node locations. They are kept while the plan is unreadable, so that an election does not rearrange the diagram. */
  #locations: ReturnType<typeof locationsOf> = new Map()
  #idleTimer: NodeJS.Timeout | undefined

  /** `endedRuns` has the last histories of nodes that no longer run. Its owner may add to it. */
  constructor(connect: () => Promise<InspectedClient>, endedRuns: readonly NamedHistory[]) {
    this.#endedRuns = endedRuns
    this.#connect = connect
  }

  /** True while the dashboard is open in any browser. */
  get hasViewers(): boolean {
    return this.#cache !== null
  }

  /** The nodes of the last poll. */
  get nodes(): readonly ListedNode[] {
    return this.#last?.nodes ?? []
  }

  /** Resolves with the history that a node has now, or with none if the last poll did not find the node. */
  historyOf(name: string): Promise<NamedHistory[]> {
    const nodes = this.nodes.filter(({ id }) => id === name)
    return this.withClient((cache, call) => this.#historiesOf(cache, call.signal, nodes))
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
      const { atMs, overview } = this.#last
      if (performance.now() - atMs < overview.askAgainMs - EARLY_MS) return Promise.resolve(overview)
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
    const atMs = performance.now()
    const histories = await this.#historiesOf(cache, signal, info.nodes)
    if (typeof info.view !== 'string') this.#planSeenAt = atMs
    const reportsMissingPlan = atMs - this.#planSeenAt > PLAN_GRACE_MS
    if (typeof info.view !== 'string' || this.#planSeenAt === -Infinity) this.#locations = locationsOf(info)
    const history = mergeHistories(histories, this.#endedRuns)
    const built = buildOverview(info, history, reportsMissingPlan, this.#starting.at(info, atMs))
    const overview = {
      ...built,
      nodes: built.nodes.map((node) => ({ ...node, ...this.#locations.get(node.name) })),
    }
    this.#last = { atMs, nodes: info.nodes, histories, overview }
    return overview
  }

  #historiesOf(
    cache: InspectedClient,
    signal: AbortSignal,
    nodes: readonly ListedNode[],
  ): Promise<NamedHistory[]> {
    // Every client that `connect` returns has this method. Its public type hides it, because users must not depend on it.
    const reader = cache as InspectedClient & HistoryReader
    return updateHistories(reader, { timeout: POLL_TIMEOUT_MS, signal }, nodes, this.#last?.histories ?? [])
  }

  async #disconnect(): Promise<void> {
    const cache = this.#cache
    this.#cache = null
    this.#last = null
    await cache?.then((one) => one.close({ timeout: 0 })).catch(() => undefined)
  }
}
