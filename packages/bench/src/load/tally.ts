// Counts the operations of a load on a cache.
import { createHistogram } from 'node:perf_hooks'

const US_PER_MS = 1_000

/** Resolves with the outcome of its read, or with `write` if it only wrote. */
export type Operation = () => Promise<'hit' | 'miss' | 'write'>

/** The outcomes and latencies of operations. */
export class Tally {
  readonly counts: Record<'hit' | 'miss' | 'write' | 'failed', number> = {
    hit: 0,
    miss: 0,
    write: 0,
    failed: 0,
  }
  /** In µs. Failed operations count too, because a timeout would otherwise lower the p99. */
  readonly #latencies = createHistogram()

  get succeeded(): number {
    return this.counts.hit + this.counts.miss + this.counts.write
  }

  get hitPercent(): number {
    return (100 * this.counts.hit) / (this.counts.hit + this.counts.miss)
  }

  /** Returns NaN if no operation has ended. */
  latencyMs(percentile: number): number {
    return this.#latencies.count === 0 ? Number.NaN : this.#latencies.percentile(percentile) / US_PER_MS
  }

  /** Counts an operation that was never sent, and so has no latency. */
  drop(): void {
    this.counts.failed += 1
  }

  record(outcome: keyof Tally['counts'], latencyMs: number): void {
    this.counts[outcome] += 1
    this.#latencies.record(Math.max(1, Math.round(latencyMs * US_PER_MS)))
  }
}
