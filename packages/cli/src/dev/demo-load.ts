// The small load that the page of `quorate dev` can switch on: it writes a few keys and reads them back, and counts what fails.
import { setTimeout as sleep } from 'node:timers/promises'
import type { LoadOverview } from '@quorate/page'
import type { Cache } from '../context.ts'

/** Each has a key of its own, so that it knows what a read must answer. */
const WORKERS = 4
/** Between a read and the next write: about a hundred operations a second in all. */
const PAUSE_MS = 75
/** An operation fails if it takes longer, as it does in a program with the client's default. */
const TIMEOUT_MS = 10_000
const TTL_MS = 60_000

export class DemoLoad {
  readonly #connect: () => Promise<Cache>
  /** Tells whether somebody looks at the page: without anybody the load ends. */
  readonly #isWatched: () => boolean
  #controller: AbortController | null = null
  #done = 0
  #failed = 0
  /** When each operation began that is under way. */
  readonly #inFlight = new Set<{ readonly startMs: number }>()

  constructor(connect: () => Promise<Cache>, isWatched: () => boolean) {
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

  async #work(cache: Cache, index: number, signal: AbortSignal): Promise<void> {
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
      // Switching off cuts operations short, which is no failure.
      if (!signal.aborted) this.#failed += 1
    }
    this.#inFlight.delete(inFlight)
  }
}
