// Measures the recent latency of log writes. An average since the start would hide a disk that has become slow.
import type { Durations } from '@quorate/storage'

const WINDOW_MS = 30_000

interface Sample {
  readonly atMs: number
  readonly writes: number
  readonly sumMs: number
}

export class DiskLatency {
  readonly #durations: () => Durations
  /** The counters at the start of the previous and the current window. */
  #previousWindow: Sample
  #currentWindow: Sample

  /** `nowMs`: monotonic. */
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

  /** Returns the mean duration of a write with its sync in the last half minute to minute, ms; null if there was none. */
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
