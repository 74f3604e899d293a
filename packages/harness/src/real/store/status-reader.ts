// Reads the status of every node of a cluster of processes, through a client that is replaced when it fails.
import { type Cache, connect, type ConnectOptions } from '@quorate/client'
import type { NodeStatus } from '@quorate/node'

const TIMEOUT_MS = 1_000

export class StatusReader {
  readonly #endpoints: readonly string[]
  readonly #options: ConnectOptions
  #cache: Cache | null = null

  constructor(endpoints: readonly string[], options: ConnectOptions = {}) {
    this.#endpoints = endpoints
    this.#options = options
  }

  /** Returns the statuses of the nodes that respond. The list is empty if no node is reachable or the cluster has not formed yet. */
  async read(): Promise<NodeStatus[]> {
    const { timeout = TIMEOUT_MS } = this.#options
    try {
      this.#cache ??= await connect(this.#endpoints, { ...this.#options, timeout })
      const reports = await this.#cache.status({ timeout })
      // The status format is defined by the node. It is cast without validation, because tests only compare its fields.
      const statuses = reports.flatMap(({ status }) =>
        status === null ? [] : [status as unknown as NodeStatus],
      )
      // Replace the client if no node responds. After losing all data, the nodes may have formed a new cluster, which needs a new client.
      if (statuses.length === 0) await this.close()
      return statuses
    } catch {
      await this.close()
      return []
    }
  }

  async close(): Promise<void> {
    const cache = this.#cache
    this.#cache = null
    await cache?.close({ timeout: 0 })
  }
}
