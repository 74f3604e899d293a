// One monitor for each token with which the dashboard is open, so that each viewer sees the cluster with their own rights.
import type { InspectedClient } from '@quorate/inspection'
import { ClusterMonitor } from './cluster-monitor.ts'
import type { HttpReply } from './files.ts'
import { textReply } from './key-routes.ts'
import type { NamedHistory } from './node-histories.ts'

/**
 * The maximum number of distinct tokens in use at once, each with its own cluster connection. Viewers with further tokens must retry later.
 */
const TOKENS_MAX = 8
/** The charts show five minutes, in which a person kills fewer nodes than this. */
const ENDED_RUNS_MAX = 100

export const tooManyTokensReply = (): HttpReply =>
  textReply(503, 'this page is open with too many different tokens; try again shortly')

export class ViewerMonitors {
  readonly #connect: (token: string | null) => Promise<InspectedClient>
  readonly #monitors = new Map<string | null, ClusterMonitor>()
  readonly #endedRuns: NamedHistory[] = []

  constructor(connect: (token: string | null) => Promise<InspectedClient>) {
    this.#connect = connect
  }

  /** True while the dashboard is open in any browser. */
  get hasViewers(): boolean {
    return [...this.#monitors.values()].some(({ hasViewers }) => hasViewers)
  }

  /** Returns null if too many tokens are in use. */
  monitorFor(token: string | null): ClusterMonitor | null {
    const known = this.#monitors.get(token)
    if (known !== undefined) return known
    for (const [other, monitor] of this.#monitors) if (!monitor.hasViewers) this.#monitors.delete(other)
    if (this.#monitors.size >= TOKENS_MAX) return null
    const monitor = new ClusterMonitor(() => this.#connect(token), this.#endedRuns)
    this.#monitors.set(token, monitor)
    return monitor
  }

  /** Keeps the last history of a node for all viewers. The node's own history ends with its process. */
  keep(histories: readonly NamedHistory[]): void {
    this.#endedRuns.push(...histories)
    this.#endedRuns.splice(0, this.#endedRuns.length - ENDED_RUNS_MAX)
  }

  async close(): Promise<void> {
    await Promise.all([...this.#monitors.values()].map((monitor) => monitor.close()))
  }
}
