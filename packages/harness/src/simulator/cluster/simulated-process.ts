// One run of a simulated process, with its own clock and timers, from start to death. A restart creates a new object.
import {
  type Clock,
  type EventOwner,
  type ScheduledEvent,
  type Timers,
  VIRTUAL_EPOCH_MS,
  type VirtualTime,
} from '@quorate/runtime'
import type { ClockSkew } from '../../shared/lab/lab.ts'
import type { SeededRandom } from '../../shared/seeded-random.ts'
import { NEW_PROCESS, type ProcessAge } from './age.ts'

/** Returns the correct wall clock time for a given virtual time. */
export function wallMsAt(nowMs: number): number {
  return VIRTUAL_EPOCH_MS + nowMs
}

export class SimulatedProcess implements EventOwner {
  readonly name: string
  readonly clock: Clock
  readonly timers: Timers
  readonly counterStart: number
  readonly #time: VirtualTime
  #alive = true
  #paused = false
  #deferred: ScheduledEvent[] = []
  #deferredCount = 0
  /** The number of queued arrivals that have not been handled yet. Later arrivals must not overtake them. */
  #waiting = 0
  /** The lowest rate that the clock has had. A timer keeps the rate at which it was set, so it can be late by this factor. */
  slowestRate = 1
  #rate = 1
  #wallOffsetMs = 0
  // Local time is extrapolated from the last rate change, so that it never jumps backwards when the rate changes.
  #anchorMs: number
  #localAnchorMs: number

  /** With `turnMs`, a turn of the event loop takes that long, so that frames and faults come between the turns of one piece of work. */
  constructor(name: string, time: VirtualTime, turnMs = 0, age: ProcessAge = NEW_PROCESS) {
    this.counterStart = age.counterStart
    this.#localAnchorMs = age.uptimeMs
    this.name = name
    this.#time = time
    this.#anchorMs = time.nowMs
    this.clock = {
      monotonicMs: () => this.#localMs(),
      wallMs: () => wallMsAt(time.nowMs) + this.#wallOffsetMs,
    }
    this.timers = {
      after: (delayMs, callback) => this.schedule(delayMs / this.#rate, 'timer', callback),
      // Runs after everything that is ready at this instant, as `setImmediate` does after one poll.
      endOfTurn: (callback) => void this.schedule(turnMs, 'turn', callback),
    }
  }

  get alive(): boolean {
    return this.#alive
  }

  get paused(): boolean {
    return this.#paused
  }

  /** Whether a new arrival has to be queued instead of being handled immediately. */
  get busy(): boolean {
    return this.#paused || this.#waiting > 0
  }

  /** The number of events that pauses have deferred since this process started. */
  get deferredSinceStart(): number {
    return this.#deferredCount
  }

  /** Calls `run` in this process after `delayMs` of virtual time, unless the process has died by then. */
  schedule(delayMs: number, kind: string, run: () => void, digest?: number): ScheduledEvent {
    return this.#time.schedule(delayMs, this, kind, run, digest)
  }

  /**
   * Handles an arrival from outside the process, such as a frame. `run` is called synchronously, unless the process is paused or an earlier
   * arrival is still queued.
   */
  receive(kind: string, digest: number, run: () => void, source: object | null = null): void {
    if (!this.#alive) return
    if (this.busy) return this.receiveLater(kind, digest, run, source)
    this.#time.arrived(this, kind, digest)
    run()
  }

  /** Queues an arrival as a separate event, so that it never runs re-entrantly inside a call that its receiver made. */
  receiveLater(kind: string, digest: number, run: () => void, source: object | null = null): void {
    this.#waiting += 1
    const event = this.schedule(
      0,
      kind,
      () => {
        this.#waiting -= 1
        run()
      },
      digest,
    )
    event.source = source
  }

  defer(event: ScheduledEvent): boolean {
    if (!this.#paused) return false
    this.#deferred.push(event)
    this.#deferredCount += 1
    return true
  }

  /** Kills the process (SIGKILL). It receives no further timers, arrivals or I/O completions. */
  kill(): void {
    this.#alive = false
    this.#deferred = []
  }

  /** Pauses the process (SIGSTOP). */
  pause(): void {
    this.#paused = true
  }

  /**
   * Resumes the process (SIGCONT), and immediately delivers all deferred events in arrival order. With `random`, the events are grouped by
   * connection instead, as in a real event loop's poll, so order is only preserved within a connection.
   */
  resume(random?: SeededRandom): void {
    this.#paused = false
    const deferred = this.#deferred
    this.#deferred = []
    const ordered = random === undefined ? deferred : random.shuffle(bySource(deferred)).flat()
    for (const event of ordered) this.#time.release(event)
  }

  skew(fault: ClockSkew): void {
    this.#localAnchorMs = this.#localMs()
    this.#anchorMs = this.#time.nowMs
    this.#rate = fault.rate
    this.slowestRate = Math.min(this.slowestRate, fault.rate)
    this.#wallOffsetMs = fault.wallOffsetMs
  }

  #localMs(): number {
    return this.#localAnchorMs + (this.#time.nowMs - this.#anchorMs) * this.#rate
  }
}

function bySource(events: readonly ScheduledEvent[]): ScheduledEvent[][] {
  const sources = new Map<object | null, ScheduledEvent[]>()
  for (const event of events) {
    const known = sources.get(event.source)
    if (known === undefined) sources.set(event.source, [event])
    else known.push(event)
  }
  return [...sources.values()]
}
