// Multiplexes the alarms of all of a client's operations onto one timer. Setting or cancelling an alarm allocates nothing.
import type { Clock, Timer, Timers } from '@quorate/runtime'
import { WHEEL_STEP_MS } from '../limits.ts'

/** An upper bound on the floating-point error of adding a delay to a clock reading. */
const ROUNDING_MS = 0.001

/**
 * An object that the wheel can wake. It is an intrusive node in its step's linked list, so scheduling it needs no allocation. Only the
 * wheel writes these fields.
 */
export interface Alarm<Owner> {
  /** The wheel step at which the alarm fires; null while the alarm is not set. */
  step: AlarmStep<Owner> | null
  previous: Owner | null
  next: Owner | null
}

/** The alarms of one step, in the order in which they were set. */
export interface AlarmStep<Owner> {
  readonly step: number
  first: Owner | null
  last: Owner | null
}

export class TimerWheel<Owner extends Alarm<Owner>> {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #fire: (alarm: Owner) => void
  readonly #steps = new Map<number, AlarmStep<Owner>>()
  /**
   * The step whose alarms are firing. It is removed from `#steps` first, because a callback may schedule alarms for the same step again.
   */
  #firing: AlarmStep<Owner> | null = null
  /** Invariant: it keeps the process alive only while an alarm is set. */
  #timer: Timer | null = null
  #armedStep = Number.POSITIVE_INFINITY

  constructor(clock: Clock, timers: Timers, fire: (alarm: Owner) => void) {
    this.#clock = clock
    this.#timers = timers
    this.#fire = fire
  }

  /** Sets or moves the alarm. It fires no earlier than the monotonic time `atMs`, and at most one step later. */
  set(alarm: Owner, atMs: number): void {
    const at = Math.ceil(atMs / WHEEL_STEP_MS)
    if (alarm.step?.step === at) return
    this.cancel(alarm)
    let step = this.#steps.get(at)
    if (step === undefined) {
      if (this.#steps.size === 0) this.#timer?.keepAlive?.(true)
      step = { step: at, first: null, last: null }
      this.#steps.set(at, step)
    }
    append(step, alarm)
    if (at < this.#armedStep) this.#arm(at)
  }

  cancel(alarm: Owner): void {
    const { step } = alarm
    if (step === null) return
    remove(step, alarm)
    if (step.first !== null || step === this.#firing) return
    this.#steps.delete(step.step)
    if (this.#steps.size > 0) return
    // The timer stays armed for the next operation. Otherwise a program with one operation at a time would set and clear a timer for each.
    if (this.#timer?.keepAlive === undefined) this.stop()
    else this.#timer.keepAlive(false)
  }

  /** Returns every alarm that is set, including alarms that are about to fire in this turn. */
  alarms(): Owner[] {
    const alarms: Owner[] = []
    const steps = this.#firing === null ? this.#steps.values() : [this.#firing, ...this.#steps.values()]
    for (const { first } of steps) {
      for (let alarm = first; alarm !== null; alarm = alarm.next) alarms.push(alarm)
    }
    return alarms
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = null
    this.#armedStep = Number.POSITIVE_INFINITY
  }

  #arm(step: number): void {
    this.#timer?.cancel()
    this.#armedStep = step
    const delay = Math.max(0, step * WHEEL_STEP_MS - this.#clock.monotonicMs())
    this.#timer = this.#timers.after(delay, () => this.#tick())
  }

  #tick(): void {
    this.#timer = null
    this.#armedStep = Number.POSITIVE_INFINITY
    // Allow for rounding errors in fractional ms, so that a timer armed for a step always finds that step due.
    const now = Math.floor((this.#clock.monotonicMs() + ROUNDING_MS) / WHEEL_STEP_MS)
    const due = [...this.#steps.keys()].filter((step) => step <= now).toSorted((one, other) => one - other)
    for (const step of due) this.#fireAll(step)
    let next = Number.POSITIVE_INFINITY
    for (const step of this.#steps.keys()) next = Math.min(next, step)
    if (next < this.#armedStep) this.#arm(next)
  }

  #fireAll(at: number): void {
    const step = this.#steps.get(at)
    // A callback from an earlier step may have cancelled all alarms of this step.
    if (step === undefined) return
    this.#steps.delete(at)
    this.#firing = step
    for (let alarm = step.first; alarm !== null; alarm = step.first) {
      remove(step, alarm)
      this.#fire(alarm)
    }
    this.#firing = null
  }
}

function append<Owner extends Alarm<Owner>>(step: AlarmStep<Owner>, alarm: Owner): void {
  alarm.step = step
  alarm.previous = step.last
  if (step.last === null) step.first = alarm
  else step.last.next = alarm
  step.last = alarm
}

/** Unlinks the alarm and clears its pointers, so that a finished operation does not keep other operations in memory. */
function remove<Owner extends Alarm<Owner>>(step: AlarmStep<Owner>, alarm: Owner): void {
  const { previous, next } = alarm
  if (previous === null) step.first = next
  else previous.next = next
  if (next === null) step.last = previous
  else next.previous = previous
  alarm.step = null
  alarm.previous = null
  alarm.next = null
}
