// Puts load on a running cluster for a bounded time and number of operations, and measures it.
import { setTimeout as sleep } from 'node:timers/promises'
import type { CallOptions } from '@quorate/inspection'
import { QuorateError } from '@quorate/protocol'
import type { CliCache } from '../context.ts'
import { Latencies, type Percentiles } from './latencies.ts'

export interface LoadOptions {
  readonly seconds: number
  /** The load stops after this many operations. */
  readonly operations: number
  /** The number of operations in flight per connection. */
  readonly concurrency: number
  /** The operations per second of all connections together. Without it, an operation starts as soon as another one ends. */
  readonly rate?: number
  /** The fraction of operations that are reads, from 0 to 1. */
  readonly readRatio: number
  readonly valueBytes: number
  readonly keys: number
  readonly prefix: string
}

export interface BenchReport {
  readonly seconds: number
  readonly operations: number
  readonly operationsPerSecond: number
  /** Latencies in milliseconds. */
  readonly reads: Percentiles
  readonly writes: Percentiles
  /** Failed operations by error code. */
  readonly failures: Readonly<Record<string, number>>
}

/** The benchmark's keys have a TTL, so they need no cleanup. */
const ttlMs = 600_000
/** The pause after each failure, which avoids a tight retry loop when the cluster is down. */
const pauseMs = 50
const fillConcurrency = 64

export class BenchLoadGenerator {
  readonly #options: LoadOptions
  readonly #value: string
  readonly #reads = new Latencies()
  readonly #writes = new Latencies()
  readonly #failures = new Map<string, number>()
  #started = 0
  #done = 0
  /** With a rate: when the last operation that a worker has taken is due. */
  #dueAt = 0

  constructor(options: LoadOptions) {
    this.#options = options
    this.#value = 'x'.repeat(options.valueBytes)
  }

  get done(): number {
    return this.#done
  }

  /** Writes every key once, so that reads do not miss. Rejects with the first failure. */
  async fill(cache: CliCache, call: CallOptions): Promise<void> {
    let next = 0
    const work = async (): Promise<void> => {
      while (next < this.#options.keys && !call.signal.aborted) {
        const key = this.#key(next)
        next += 1
        await cache.set(key, this.#value, { ...call, ttl: ttlMs })
      }
    }
    await Promise.all(Array.from({ length: fillConcurrency }, work))
  }

  /** Runs until the time limit or operation limit is reached or `call.signal` is aborted, then waits for the operations in flight. */
  async run(caches: readonly CliCache[], call: CallOptions): Promise<BenchReport> {
    const start = performance.now()
    const end = start + this.#options.seconds * 1000
    this.#dueAt = start
    // The workers of the connections alternate, so that consecutive operations use different connections.
    const workers = Array.from({ length: this.#options.concurrency }, () =>
      caches.map((cache) => this.#work(cache, call, end)),
    )
    await Promise.all(workers.flat())
    const seconds = (performance.now() - start) / 1000
    return {
      seconds,
      operations: this.#done,
      operationsPerSecond: seconds === 0 ? 0 : this.#done / seconds,
      reads: this.#reads.read(),
      writes: this.#writes.read(),
      failures: Object.fromEntries(this.#failures),
    }
  }

  async #work(cache: CliCache, call: CallOptions, end: number): Promise<void> {
    const { operations, rate } = this.#options
    while (this.#started < operations && !call.signal.aborted && performance.now() < end) {
      this.#started += 1
      const start = rate === undefined ? performance.now() : await this.#waitUntilDue(rate, call, end)
      if (start === null) return
      const failed = await this.#operate(cache, call, start)
      if (failed) await sleep(pauseMs, undefined, { signal: call.signal }).catch(() => undefined)
    }
  }

  /**
   * Takes the next operation of a Poisson process, like the requests of independent users. Returns the time from which its latency counts,
   * or null if the load ends first. An operation that found no free worker counts from when it was due, or a stall would hide in the wait.
   */
  async #waitUntilDue(rate: number, { signal }: CallOptions, end: number): Promise<number | null> {
    this.#dueAt -= (Math.log(1 - Math.random()) * 1000) / rate
    const dueAt = this.#dueAt
    const waitMs = Math.min(dueAt, end) - performance.now()
    if (waitMs > 0) await sleep(waitMs, undefined, { signal }).catch(() => undefined)
    if (dueAt >= end || signal.aborted) return null
    return waitMs > 0 ? performance.now() : dueAt
  }

  async #operate(cache: CliCache, call: CallOptions, start: number): Promise<boolean> {
    const key = this.#key(Math.floor(Math.random() * this.#options.keys))
    const reads = Math.random() < this.#options.readRatio
    try {
      if (reads) await cache.getEntry(key, call)
      else await cache.set(key, this.#value, { ...call, ttl: ttlMs })
    } catch (error) {
      // Do not record an operation as a failure if the abort interrupted it.
      if (call.signal.aborted) return true
      const code = error instanceof QuorateError ? error.code : 'FAILED'
      this.#failures.set(code, (this.#failures.get(code) ?? 0) + 1)
      return true
    }
    ;(reads ? this.#reads : this.#writes).add(performance.now() - start)
    this.#done += 1
    return false
  }

  #key(index: number): string {
    return `${this.#options.prefix}${index}`
  }
}
