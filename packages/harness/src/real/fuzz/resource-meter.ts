// Measures one input at a time. A second thread samples memory and time, because the input may block the main thread forever.
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import type { Usage } from './caps.ts'

export const SAMPLE_MS = 5

export interface Sample {
  readonly cpuMs: number
  readonly clockMs: number
  readonly residentBytes: number
}

/** The message that the main thread posts to the worker thread when an input starts. */
export interface InputStart {
  readonly start: Sample
  readonly caps: Usage
}

export interface WatchdogData {
  /** The peak resident memory in bytes since the input started. The array is shared with the main thread. */
  readonly peak: Float64Array
}

/** Reads process-wide counters, so samples from the main thread and the watchdog thread are comparable. */
export function sample(): Sample {
  const { user, system } = process.cpuUsage()
  return {
    cpuMs: (user + system) / 1_000,
    clockMs: Number(process.hrtime.bigint()) / 1e6,
    residentBytes: process.memoryUsage.rss(),
  }
}

/** Returns the CPU time, capped at the elapsed time, which it can exceed because the garbage collector uses extra threads. */
const busyMs = (from: Sample, to: Sample): number =>
  Math.min(to.cpuMs - from.cpuMs, to.clockMs - from.clockMs)

export const usageBetween = (from: Sample, to: Sample): Usage => ({
  cpuMs: busyMs(from, to),
  blockedMs: 0,
  memoryBytes: to.residentBytes - from.residentBytes,
  elapsedMs: to.clockMs - from.clockMs,
})

export class ResourceMeter {
  readonly #watchdog: Worker
  readonly #peak = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT))

  private constructor() {
    const workerData: WatchdogData = { peak: this.#peak }
    this.#watchdog = new Worker(new URL('../../main-fuzz-watchdog.ts', import.meta.url), { workerData })
  }

  static async start(): Promise<ResourceMeter> {
    const meter = new ResourceMeter()
    await once(meter.#watchdog, 'message')
    return meter
  }

  async measure<Result>(caps: Usage, work: () => Promise<Result>): Promise<{ result: Result; usage: Usage }> {
    const start = sample()
    let [turn, blockedMs] = [start, 0]
    const noteTurn = (): void => {
      const now = sample()
      blockedMs = Math.max(blockedMs, busyMs(turn, now))
      turn = now
    }
    const turns = setInterval(noteTurn, SAMPLE_MS)
    this.#peak[0] = 0
    this.#watchdog.postMessage({ start, caps } satisfies InputStart, [])
    try {
      const result = await work()
      noteTurn()
      const residentBytes = Math.max(start.residentBytes, turn.residentBytes, this.#peak[0])
      return { result, usage: { ...usageBetween(start, { ...turn, residentBytes }), blockedMs } }
    } finally {
      this.#watchdog.postMessage(null, [])
      clearInterval(turns)
    }
  }
}
