// Samples the memory of servers that may stop and start, and keeps the highest value.
import { anonymousBytes, type Machine } from '@quorate/harness'

const SAMPLE_MS = 20

export class MemoryPeak {
  readonly #machines: readonly Machine[]
  readonly #timer = setInterval(() => this.#sample(), SAMPLE_MS).unref()
  #bytes = 0

  constructor(machines: readonly Machine[]) {
    this.#machines = machines
  }

  /** Returns the most memory that one server has had since the last call, without the pages of files. */
  take(): number {
    this.#sample()
    const bytes = this.#bytes
    this.#bytes = 0
    return bytes
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  #sample(): void {
    // A process that has just exited still has its pid here, and reports no memory.
    for (const { pid } of this.#machines)
      if (pid !== null) this.#bytes = Math.max(this.#bytes, anonymousBytes(pid) || 0)
  }
}
