// One life of a simulated process: its clock, its timers, its death. A restart makes a new object.
import {
  type Clock,
  type EventOwner,
  type ScheduledEvent,
  type Timers,
  VIRTUAL_EPOCH_MS,
  type VirtualTime,
} from '@quorate/runtime'
import type { ClockSkew } from '../lab/lab.ts'
import type { SeededRandom } from './seeded-random.ts'

/** Returns what a correct wall clock shows at a moment of virtual time. */
export function wallMsAt(nowMs: number): number {
  return VIRTUAL_EPOCH_MS + nowMs
}

export class SimulatedProcess implements EventOwner {
  readonly name: string
  readonly clock: Clock
  readonly timers: Timers
  readonly #time: VirtualTime
  #alive = true
  #paused = false
  #deferred: ScheduledEvent[] = []
  #deferredCount = 0
  /** Arrivals that wait for an event of their own. Nothing may overtake them. */
  #waiting = 0
  #rate = 1
  #wallOffsetMs = 0
  // Local time is linear between two changes of the rate, so that it never goes back, whatever the rate does.
  #anchorMs: number
  #localAnchorMs = 0

  constructor(name: string, time: VirtualTime) {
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
      endOfTurn: (callback) => void this.schedule(0, 'turn', callback),
    }
  }

  get alive(): boolean {
    return this.#alive
  }

  get paused(): boolean {
    return this.#paused
  }

  /** Whether something that arrives now has to wait. */
  get busy(): boolean {
    return this.#paused || this.#waiting > 0
  }

  /** How many events pauses have held back since the start of this life. */
  get deferredSinceStart(): number {
    return this.#deferredCount
  }

  /** Runs `run` in this process after `delayMs` of virtual time, unless it is dead by then. */
  schedule(delayMs: number, kind: string, run: () => void, digest?: number): ScheduledEvent {
    return this.#time.schedule(delayMs, this, kind, run, digest)
  }

  /**
   * Handles something that arrived from outside. It runs at once, as part of the event that brought it, unless the process is
   * paused or an earlier arrival still waits.
   */
  receive(kind: string, digest: number, run: () => void, source: object | null = null): void {
    if (!this.#alive) return
    if (this.busy) return this.receiveLater(kind, digest, run, source)
    this.#time.arrived(this, kind, digest)
    run()
  }

  /** Handles an arrival in an event of its own, and so never from inside a call of its receiver. */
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

  /** Kills the process (SIGKILL): no timer, no arrival, no completion reaches it any more. */
  kill(): void {
    this.#alive = false
    this.#deferred = []
  }

  /** Pauses the process (SIGSTOP). */
  pause(): void {
    this.#paused = true
  }

  /**
   * Lets the process go on (SIGCONT). Everything that became due meanwhile comes at once, in order. With `random` it comes one
   * connection after another, as a process that polls finds it: the last frame of one connection may come before the first frame
   * of another.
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
