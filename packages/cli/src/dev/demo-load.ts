// A light demo load that can be started from the dashboard of `quorate dev`. It writes a few keys, reads them back and keeps a count of
// failures.
import { setTimeout as sleep } from 'node:timers/promises'
import type { LoadOverview } from '@quorate/dashboard'
import type { CliCache } from '../context.ts'

/** Each worker has its own key, so it knows which value a read must return. */
const WORKERS = 4
/** The pause between a read and the next write, which gives about 100 operations per second in total. */
const PAUSE_MS = 75
/** An operation that takes longer than this is reported as failed. */
const TIMEOUT_MS = 10_000
const TTL_MS = 60_000

export class DemoLoad {
  readonly #connect: () => Promise<CliCache>
  /** Returns whether the dashboard has any viewers. The load stops when it has none. */
  readonly #isWatched: () => boolean
  #controller: AbortController | null = null
  #done = 0
  #failed = 0
  /** The start time of each operation in flight. */
  readonly #inFlight = new Set<{ readonly startMs: number }>()

  constructor(connect: () => Promise<CliCache>, isWatched: () => boolean) {
    this.#connect = connect
    this.#isWatched = isWatched
  }

  get stats(): LoadOverview {
    const [oldest] = this.#inFlight
    const waitingMs = oldest === undefined ? 0 : performance.now() - oldest.startMs
    return { isOn: this.#controller !== null, done: this.#done, failed: this.#failed, waitingMs }
  }

  async start(): Promise<void> {
    if (this.#controller !== null) return
    const controller = new AbortController()
    this.#controller = controller
    this.#done = 0
    this.#failed = 0
    try {
      const cache = await this.#connect()
      const workers = Array.from({ length: WORKERS }, (_, index) =>
        this.#work(cache, index, controller.signal),
      )
      void Promise.all(workers).then(() => cache.close())
    } catch (error) {
      this.stop()
      throw error
    }
  }

  stop(): void {
    this.#controller?.abort()
    this.#controller = null
  }

  async #work(cache: CliCache, index: number, signal: AbortSignal): Promise<void> {
    const key = `page-load:${index}`
    const call = { timeout: TIMEOUT_MS, signal }
    for (let count = 1; !signal.aborted; count += 1) {
      if (!this.#isWatched()) this.stop()
      await this.#count(signal, async () => void (await cache.set(key, count, { ...call, ttl: TTL_MS })))
      await this.#count(signal, async () => {
        const value = (await cache.getEntry(key, call))?.value
        if (value !== count) throw new Error(`${key} is ${String(value)} instead of ${count}`)
      })
      await sleep(PAUSE_MS, undefined, { signal }).catch(() => undefined)
    }
  }

  async #count(signal: AbortSignal, operation: () => Promise<void>): Promise<void> {
    const inFlight = { startMs: performance.now() }
    this.#inFlight.add(inFlight)
    try {
      await operation()
      this.#done += 1
    } catch {
      // Operations that were aborted by stopping the load are not failures.
      if (!signal.aborted) this.#failed += 1
    }
    this.#inFlight.delete(inFlight)
  }
}
