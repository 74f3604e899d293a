// Measures the CPU load of this node and its machine, for leader placement.
import type { NodeUtilization } from '@quorate/protocol'
import type { CpuLoad } from '@quorate/runtime'

/** The time constant of the moving average. A sample's weight drops to about a third after this time. */
const DECAY_MS = 10_000
/** The average rises at once to a utilization that has lasted this long. A shorter burst raises it only gradually. */
const SUSTAINED_MS = 4_000
/** A shorter sample would show single turns of the event loop. */
const SAMPLE_MS_MIN = 200
/** A sample that is this far below the average shows that the load has ended or paused. */
const DROP_MIN = 0.4
/** More CPUs than any machine has. */
const CPU_PERCENT_MAX = 1_000_000

interface Sample {
  readonly endedAt: number
  readonly busy: number
  readonly freeCpus: number
}

export class CpuLoadMeter {
  readonly #effort: CpuLoad | undefined
  #at: number
  #busyMs: number
  #busy = 0
  /** The samples that cover the last `SUSTAINED_MS`, oldest first. Invariant: there is at least one. */
  #recent: readonly Sample[]

  /** Throughout this class, `now` is monotonic time in ms. */
  constructor(effort: CpuLoad | undefined, now: number) {
    this.#effort = effort
    this.#at = now
    this.#busyMs = effort?.busyMs() ?? 0
    this.#recent = [{ endedAt: now, busy: 0, freeCpus: effort?.freeCpus() ?? 0 }]
  }

  /** True if the average still shows a load that the last sample lacks. */
  get hasDropped(): boolean {
    return this.#busy - (this.#recent.at(-1)?.busy ?? 0) >= DROP_MIN
  }

  /** Returns null if the process cannot measure its CPU load. */
  read(now: number): NodeUtilization | null {
    if (this.#effort === undefined) return null
    const [busyMs, elapsedMs] = [this.#effort.busyMs(), now - this.#at]
    if (elapsedMs >= SAMPLE_MS_MIN) {
      const busyRatio = Math.min(1, Math.max(0, (busyMs - this.#busyMs) / elapsedMs))
      this.#busy += (busyRatio - this.#busy) * (1 - Math.exp(-elapsedMs / DECAY_MS))
      this.#recent = [
        ...this.#recent.filter(({ endedAt }) => now - endedAt < SUSTAINED_MS),
        { endedAt: now, busy: busyRatio, freeCpus: this.#effort.freeCpus() },
      ]
      this.#busy = Math.max(this.#busy, Math.min(...this.#recent.map(({ busy }) => busy)))
      this.#at = now
      this.#busyMs = busyMs
    }
    const freeCpus = Math.min(...this.#recent.map((sample) => sample.freeCpus))
    return {
      busyPercent: Math.round(this.#busy * 100),
      freeCpuPercent: Math.min(CPU_PERCENT_MAX, Math.max(0, Math.round(freeCpus * 100))),
    }
  }
}
