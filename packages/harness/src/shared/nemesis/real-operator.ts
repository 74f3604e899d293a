// The operator of a real cluster. It uses a dedicated client, which connects lazily.
import type { Cache } from '@quorate/client'
import { type ClusterView, type PlanChange, QuorateError } from '@quorate/protocol'
import type { Store } from '../store/store.ts'
import { isQuorate } from '../store/quorate-client.ts'
import type { Operator } from '../lab/lab.ts'
import type { Machine } from '../lab/machine.ts'

export class RealOperator implements Operator {
  readonly #store: Store
  readonly #machines: readonly Machine[]
  #connected: Promise<Cache | null> | null = null

  constructor(store: Store, machines: readonly Machine[]) {
    this.#store = store
    this.#machines = machines
  }

  async leaders(): Promise<string[]> {
    const leading = await this.#store.leaders?.(this.#machines).catch(() => [])
    return (leading ?? []).map(({ machine }) => machine)
  }

  async slotOwners(): Promise<number[]> {
    const cache = await this.cache()
    // Send a request to refresh the shard map. An idle client stops receiving map updates after all the nodes that it was connected to have
    // been killed.
    await cache?.health()
    return [...(cache?.shardMap().slots ?? [])]
  }

  async view(): Promise<ClusterView | null> {
    const cache = await this.cache()
    return cache === null ? null : cache.admin.view().catch(ignoreQuorateError)
  }

  async change(change: PlanChange): Promise<'done' | 'not-done' | 'unknown'> {
    const cache = await this.cache()
    if (cache === null) return 'not-done'
    try {
      await cache.admin.apply(change)
      return 'done'
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error
      return error.outcome === 'not-done' ? 'not-done' : 'unknown'
    }
  }

  /** Resolves with the operator's client, or with null if no node is reachable. */
  async cache(): Promise<Cache | null> {
    this.#connected ??= this.#store
      .connect(this.#machines)
      .then((client) => (isQuorate(client) ? client.cache : null), ignoreQuorateError)
    const cache = await this.#connected
    if (cache === null) this.#connected = null
    return cache
  }

  async close(): Promise<void> {
    await (await this.#connected)?.close()
    this.#connected = null
  }
}

/** Maps a `QuorateError` to null, because a request that fails under faults may succeed a moment later. */
export function ignoreQuorateError(error: unknown): null {
  if (error instanceof QuorateError) return null
  throw error
}
