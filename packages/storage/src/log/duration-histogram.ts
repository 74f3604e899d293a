// Durations counted in classes: a histogram that allocates nothing when a duration is added.

/** Upper bounds of the classes, ms; longer durations are counted in one more class. */
export const durationBoundsMs: readonly number[] = [
  0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000, 60_000,
]

export interface Durations {
  /** One count for each bound and one for longer durations; not cumulative. */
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
