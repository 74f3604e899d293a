// Notices that clients' work fills a thread of this node, for `quorate doctor` (docs/internals/node.md, "Clients' work").
import type { CpuLoad } from '@quorate/runtime'
import type { NodeStatus, Saturation } from '../status.ts'
import { RECENT_MS } from '../base/recent-events.ts'

const SAMPLE_MS = 1_000
/** Scripts pause for 1 ms after each 5 ms, so a thread that they fill is not busy all the time. */
const BUSY_FRACTION_MIN = 0.8
/** A shorter burst is ordinary. */
const FULL_MS_MIN = 3_000
/** A process that is stopped, swapped or denied its CPU seems busy too. Below this work of clients, the cause lies elsewhere. */
const WORK_MS_PER_SECOND_MIN = 100

export interface SaturationDeps {
  readonly effort: Pick<CpuLoad, 'busyMs'> | undefined
  readonly fairQueuing: { readonly meters: { readonly workMsPerSecond: number } }
  readonly largePrograms: { readonly isBusy: boolean }
}

export class SaturationDetector {
  readonly #deps: SaturationDeps
  /** The beginning of the current sample. Null before the first tick. */
  #sample: { readonly at: number; readonly busyMs: number } | null = null
  /** The ticks of the current sample, and those at which the worker was taken. */
  #ticks = 0
  #workerTicks = 0
  /** Null unless a thread was full in the last sample. */
  #fullSince: number | null = null
  #last: { readonly thread: Saturation['thread']; readonly from: number; readonly to: number } | null = null

  constructor(deps: SaturationDeps) {
    this.#deps = deps
  }

  statusAt(now: number): Pick<NodeStatus, 'saturation'> {
    if (this.#last === null || now - this.#last.to >= RECENT_MS) return {}
    const { thread, from, to } = this.#last
    return { saturation: { thread, forMs: Math.round(to - from), lastMsAgo: Math.round(now - to) } }
  }

  tick(now: number): void {
    const sample = this.#sample
    this.#ticks += 1
    if (this.#deps.largePrograms.isBusy) this.#workerTicks += 1
    if (sample !== null && now - sample.at < SAMPLE_MS) return
    const busyMs = this.#deps.effort?.busyMs() ?? 0
    if (sample !== null)
      this.#record(this.#fullThread((busyMs - sample.busyMs) / (now - sample.at)), sample.at, now)
    this.#sample = { at: now, busyMs }
    this.#ticks = this.#workerTicks = 0
  }

  #fullThread(busyFraction: number): Saturation['thread'] | null {
    if (busyFraction >= BUSY_FRACTION_MIN) return 'main'
    return this.#workerTicks >= BUSY_FRACTION_MIN * this.#ticks ? 'worker' : null
  }

  #record(thread: Saturation['thread'] | null, sampledSince: number, now: number): void {
    if (thread === null) return void (this.#fullSince = null)
    const from = (this.#fullSince ??= sampledSince)
    if (now - from >= FULL_MS_MIN && this.#deps.fairQueuing.meters.workMsPerSecond >= WORK_MS_PER_SECOND_MIN)
      this.#last = { thread, from, to: now }
  }
}
