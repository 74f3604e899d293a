// Learns the settings of the Redis port from the status of the nodes, which every token may read and nodes of 0.11.0 report too.
import { META_GROUP, parseRedisSettings, type RedisSettings } from '@quorate/protocol'
import type { Links } from '../link/links.ts'
import { replicasIn } from '../observe/health.ts'
import { queryNode, reportOf, type RequestStatus } from '../observe/status.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'

/** A silent node delays the first query only this long, if the others cannot answer yet. Later queries allow for slow links. */
const FIRST_TIMEOUT_MS = 1_000

export interface SettingsReaderDeps {
  readonly runtime: ClientRuntime
  readonly links: Links
  readonly topology: Topology
  readonly timeoutMs: number
}

export class RedisSettingsReader {
  /** True once any query has found `standalone`. */
  hasSeenStandalone = false
  /** True if the last query got no settings. */
  isUnanswered = false
  readonly #deps: SettingsReaderDeps
  #query: Promise<RedisSettings | null> | null = null
  #last: { readonly settings: RedisSettings; readonly at: number } | null = null

  constructor(deps: SettingsReaderDeps) {
    this.#deps = deps
  }

  /** Resolves with null if no node knows the settings. Concurrent calls share one query. Never rejects. */
  async read(maxAgeMs: number = 0): Promise<RedisSettings | null> {
    const { clock } = this.#deps.runtime
    if (this.#last !== null && clock.monotonicMs() - this.#last.at < maxAgeMs) return this.#last.settings
    return (this.#query ??= this.#queryNodes().then((settings) => {
      this.#query = null
      this.isUnanswered = settings === null
      this.hasSeenStandalone ||= settings?.standalone === true
      if (settings !== null) this.#last = { settings, at: clock.monotonicMs() }
      return settings
    }))
  }

  async #queryNodes(): Promise<RedisSettings | null> {
    const { runtime, links, topology, timeoutMs } = this.#deps
    const requestStatus: RequestStatus = (address, answered) =>
      links.to(address).requestAdmin({ type: 'status' }, answered)
    const maxMs = this.isUnanswered ? timeoutMs : Math.min(FIRST_TIMEOUT_MS, timeoutMs)
    const others = new AbortController()
    const found = await Promise.all(
      topology.allAddresses().map(async (address) => {
        const answer = await queryNode({ runtime, requestStatus }, address, maxMs, others.signal)
        const settings = settingsIn(reportOf(address, address, answer))
        if (settings !== null) others.abort()
        return settings
      }),
    )
    return found.find((one) => one?.standalone === true) ?? found.find((one) => one !== null) ?? null
  }
}

/** A node without the plan, or with an old one, reports the defaults. Only the meta group's leader can therefore say that `standalone` is off. */
function settingsIn(report: ReturnType<typeof reportOf>): RedisSettings | null {
  const settings = parseRedisSettings(report.status?.['redis'] ?? {})
  const leads = replicasIn(report).some(({ group, servesReads }) => group === META_GROUP && servesReads)
  return leads || settings?.standalone === true ? settings : null
}
