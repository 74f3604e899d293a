// Measures the recent latency of log writes. An average since startup would hide a disk that has become slow.
import type { Durations } from '@quorate/storage'

const WINDOW_MS = 30_000

interface Sample {
  readonly atMs: number
  readonly writes: number
  readonly sumMs: number
}

export class DiskLatency {
  readonly #durations: () => Durations
  /** The totals at the start of the previous window and of the current window. */
  #previousWindow: Sample
  #currentWindow: Sample

  /** `nowMs` is monotonic time. */
  constructor(durations: () => Durations, nowMs: number) {
    this.#durations = durations
    this.#currentWindow = this.#sample(nowMs)
    this.#previousWindow = this.#currentWindow
  }

  /** Called at each tick. */
  tick(nowMs: number): void {
    if (nowMs - this.#currentWindow.atMs < WINDOW_MS) return
    this.#previousWindow = this.#currentWindow
    this.#currentWindow = this.#sample(nowMs)
  }

  /** Returns the mean duration in ms of a write and its sync over the last 30 to 60 seconds, or null if there were no writes. */
  meanWriteMs(nowMs: number): number | null {
    const now = this.#sample(nowMs)
    const writes = now.writes - this.#previousWindow.writes
    return writes === 0 ? null : Number(((now.sumMs - this.#previousWindow.sumMs) / writes).toFixed(2))
  }

  #sample(atMs: number): Sample {
    const { counts, sumMs } = this.#durations()
    return { atMs, writes: counts.reduce((sum, count) => sum + count, 0), sumMs }
  }
}
