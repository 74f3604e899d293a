// The light client reads ten times a second, like a health check or a low-traffic service. Every production cluster has such a client.
//
// A server may treat a client that is alone differently. Before a run alone that follows other clients, Quorate therefore gets 5.5 s of
// unmeasured load: release 0.3.0 treats a client as alone only 5 s after the last request of another.
import { eachOnce, keyName } from './keys.ts'
import type { Target } from './target.ts'

const PERIOD_MS = 100

export class LightClient {
  readonly #target: Target
  readonly #keys: number
  readonly #timer: NodeJS.Timeout
  /** The read in flight. There is at most one. */
  #reading: Promise<void> | null = null
  #started = 0
  #succeeded = 0

  /** `target` must have its own connection. The reads cycle through all keys, so that they reach every shard. */
  constructor(target: Target, keys: number) {
    this.#target = target
    this.#keys = keys
    this.#timer = setInterval(() => this.#read(), PERIOD_MS)
    this.#read()
  }

  /** Resolves with the number of reads that succeeded. */
  async stop(): Promise<number> {
    clearInterval(this.#timer)
    await this.#reading
    return this.#succeeded
  }

  #read(): void {
    this.#reading ??= this.#target({
      kind: 'read',
      outstanding: 1,
      valueBytes: 0,
      nextKey: eachOnce([keyName(this.#started++ % this.#keys)]),
      completed: () => (this.#succeeded += 1),
      failed: () => {},
    }).finally(() => (this.#reading = null))
  }
}
