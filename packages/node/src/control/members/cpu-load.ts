// Measures the CPU load of this node and its machine, for leader placement.
import type { NodeUtilization } from '@quorate/protocol'
import type { CpuLoad } from '@quorate/runtime'

/** The time constant of the moving average. A sample's weight drops to about a third after this time. */
const DECAY_MS = 10_000
/** More CPUs than any machine has. */
const CPU_PERCENT_MAX = 1_000_000

export class CpuLoadMeter {
  readonly #effort: CpuLoad | undefined
  #at: number
  #busyMs: number
  #busy = 0

  /** Throughout this class, `now` is monotonic time in ms. */
  constructor(effort: CpuLoad | undefined, now: number) {
    this.#effort = effort
    this.#at = now
    this.#busyMs = effort?.busyMs() ?? 0
  }

  /** Returns null if the process cannot measure its CPU load. */
  read(now: number): NodeUtilization | null {
    if (this.#effort === undefined) return null
    const [busyMs, elapsedMs] = [this.#effort.busyMs(), now - this.#at]
    if (elapsedMs > 0) {
      const busyRatio = Math.min(1, Math.max(0, (busyMs - this.#busyMs) / elapsedMs))
      this.#busy += (busyRatio - this.#busy) * (1 - Math.exp(-elapsedMs / DECAY_MS))
      this.#at = now
      this.#busyMs = busyMs
    }
    return {
      busyPercent: Math.round(this.#busy * 100),
      freeCpuPercent: Math.min(CPU_PERCENT_MAX, Math.max(0, Math.round(this.#effort.freeCpus() * 100))),
    }
  }
}
