// A histogram of durations that allocates nothing when a sample is added.

/** The upper bounds of the buckets, in ms. Longer durations fall into an extra overflow bucket. */
export const durationBoundsMs: readonly number[] = [
  0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000, 60_000,
]

export interface Durations {
  /** The non-cumulative count of each bucket, ending with the overflow bucket. */
  readonly counts: readonly number[]
  readonly sumMs: number
}

export class DurationHistogram {
  readonly #counts = new Float64Array(durationBoundsMs.length + 1)
  #sumMs = 0

  add(durationMs: number): void {
    let bucket = 0
    while (durationMs > (durationBoundsMs[bucket] ?? Infinity)) bucket += 1
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1
    this.#sumMs += durationMs
  }

  read(): Durations {
    return { counts: [...this.#counts], sumMs: this.#sumMs }
  }
}
