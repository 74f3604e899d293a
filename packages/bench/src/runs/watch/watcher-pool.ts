// A pool of clients in one process. Each watches the prefix over its own connections, and records the delivery delay of each change.
import { type Cache, connect } from '@quorate/client'
import { waitFor } from '@quorate/harness'
import { TIMEOUT_MS } from '../near/clients.ts'

export const PREFIX = 'watched:'
const VALUE_LENGTH = 100

/** All processes of a machine share this clock. */
const machineMs = (): number => Number(process.hrtime.bigint()) / 1e6

/** Returns a value that contains the current time, from which watchers compute the delivery delay. */
export const stampedValue = (): string => String(machineMs()).padEnd(VALUE_LENGTH)

export type WatcherCommand =
  | { readonly do: 'join'; readonly endpoints: readonly string[]; readonly clients: number }
  /** Waits until each client has received this many changes since the previous `collect`. */
  | { readonly do: 'collect'; readonly changes: number }

export class WatcherPool {
  readonly #caches: Cache[] = []
  #delays: number[] = []
  #failure: unknown = null

  /** Resolves with the delays in ms for `collect`, and with an empty list for `join`. Rejects if a watch has failed or reported a gap. */
  async execute(order: WatcherCommand): Promise<number[]> {
    if (order.do === 'join') {
      await Promise.all(Array.from({ length: order.clients }, () => this.#join(order.endpoints)))
      return []
    }
    const due = order.changes * this.#caches.length
    await waitFor(
      async () => (this.#delays.length >= due || this.#failure !== null ? true : null),
      TIMEOUT_MS,
    )
    if (this.#failure !== null) throw this.#failure
    const delays = this.#delays
    if (delays.length !== due) throw new Error(`watchers received ${delays.length} changes, expected ${due}`)
    this.#delays = []
    return delays
  }

  async close(): Promise<void> {
    await Promise.all(this.#caches.map((cache) => cache.close()))
  }

  async #join(endpoints: readonly string[]): Promise<void> {
    const cache = await connect(endpoints, { timeout: TIMEOUT_MS })
    this.#caches.push(cache)
    const watch = cache.watch<string>({ prefix: PREFIX })
    const listen = async (): Promise<void> => {
      for await (const event of watch) {
        if (event.type !== 'set') throw new Error(`a watcher received the unexpected event \`${event.type}\``)
        this.#delays.push(machineMs() - Number(event.value))
      }
    }
    listen().catch((error: unknown) => (this.#failure ??= error))
    await watch.ready
  }
}
