// Measures how long writes of the log take lately. What is counted since the start would hide a disk that has become slow.
import type { Durations } from '@quorate/storage'

const WINDOW_MS = 30_000

interface Sample {
  readonly atMs: number
  readonly writes: number
  readonly sumMs: number
}

export class DiskLatency {
  readonly #durations: () => Durations
  /** The beginnings of the window before and of the one that runs. */
  #before: Sample
  #begun: Sample

  /** `nowMs`: monotonic. */
  constructor(durations: () => Durations, nowMs: number) {
    this.#durations = durations
    this.#begun = this.#sample(nowMs)
    this.#before = this.#begun
  }

  /** Called at each tick. */
  tick(nowMs: number): void {
    if (nowMs - this.#begun.atMs < WINDOW_MS) return
    this.#before = this.#begun
    this.#begun = this.#sample(nowMs)
  }

  /** Returns the mean duration of a write with its sync in the last half minute to minute, ms; null if there was none. */
  meanWriteMs(nowMs: number): number | null {
    const now = this.#sample(nowMs)
    const writes = now.writes - this.#before.writes
    return writes === 0 ? null : Number(((now.sumMs - this.#before.sumMs) / writes).toFixed(2))
  }

  #sample(atMs: number): Sample {
    const { counts, sumMs } = this.#durations()
    return { atMs, writes: counts.reduce((sum, count) => sum + count, 0), sumMs }
  }
}
