// The greedy client of the fairness benchmark (`run shares`). It runs in its own process and sends requests as fast as it can.
import { setPriority } from 'node:os'
import { type KeyValueClient, openConnections, type Target } from './connections.ts'
import type { Load } from './loads.ts'

export type GreedyCommand =
  | { readonly do: 'join'; readonly target: Target; readonly load: Load; readonly nice: number }
  /** Sends operations for the given time, and then waits for the last answer. */
  | { readonly do: 'ask'; readonly seconds: number }

export interface GreedyResult {
  readonly operations: number
  readonly failures: number
  readonly seconds: number
}

export class GreedyClient {
  #joined: { connections: readonly KeyValueClient[]; keys: readonly string[]; load: Load } | null = null

  async execute(order: GreedyCommand): Promise<GreedyResult> {
    if (order.do === 'ask') return this.#flood(order.seconds)
    const { target, load, nice } = order
    setPriority(nice)
    this.#joined = { connections: await openConnections(target, load.connections), keys: target.keys, load }
    // Write the keys first, so that later reads find them.
    return this.#flood(0, 'set')
  }

  async #flood(seconds: number, instead?: Load['operation']): Promise<GreedyResult> {
    if (this.#joined === null) throw new Error('the greedy client is not connected')
    const { connections, keys, load } = this.#joined
    const isRead = (instead ?? load.operation) === 'get'
    const value = 'x'.repeat(load.valueBytes)
    const startMs = performance.now()
    let [started, failures] = [0, 0]
    const repeat = async (connection: KeyValueClient): Promise<void> => {
      do {
        const key = keys[started++ % keys.length] ?? ''
        await (isRead ? connection.get(key) : connection.set(key, value)).catch(() => (failures += 1))
      } while (performance.now() - startMs < 1_000 * seconds)
    }
    const loops = { length: load.inFlight / connections.length }
    await Promise.all(connections.flatMap((connection) => Array.from(loops, () => repeat(connection))))
    return { operations: started - failures, failures, seconds: (performance.now() - startMs) / 1_000 }
  }
}
