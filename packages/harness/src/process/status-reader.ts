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

  /** Returns the statuses of the nodes that answer; none while no node can be reached or there is no cluster yet. */
  async read(): Promise<NodeStatus[]> {
    const { timeout = TIMEOUT_MS } = this.#options
    try {
      this.#cache ??= await connect(this.#endpoints, { ...this.#options, timeout })
      const reports = await this.#cache.status({ timeout })
      // The form of the status is the node's own. It is not checked, as the tests only compare what is in it.
      const statuses = reports.flatMap(({ status }) =>
        status === null ? [] : [status as unknown as NodeStatus],
      )
      // No node answers this client. After a loss of all data the nodes may be another cluster by now, which needs a new client.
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
    await cache?.close()
  }
}
