// Wakes calls that have waited long enough, and moves the deadlines of calls that could not leave as the program computed for long.
import type { Clock, Timers } from '@quorate/runtime'
import type { ClientRuntime } from '../runtime.ts'
import { STALL_THRESHOLD_MS } from '../time/stall-tolerant-timers.ts'
import { TimerWheel } from '../time/timer-wheel.ts'
import { type Call, type CallAlarm, PauseAlarm, type Request } from './call.ts'

export interface DeadlinesOwner {
  /** The call's pause is over, or its newest attempt has waited long enough. Its deadline may have passed. */
  wake(call: Call): void
}

/**
 * The alarms of all calls. The calls of a request share one alarm: there are thousands of calls and dozens of requests.
 * Invariant: every call that has begun and is not done has an alarm.
 */
export class Deadlines {
  /** Is called at the end of each turn in which calls began, with how much later their deadlines are for that: 0 after a short turn. */
  onTurnEnd: ((delayMs: number) => void) | null = null
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #owner: DeadlinesOwner
  readonly #wheel: TimerWheel<CallAlarm>
  /** When the first call of this turn began, monotonic ms; null if none has. */
  #turnStartedAt: number | null = null
  /** Counts the turns of the event loop in which calls began. */
  #turn = 0
  /** The newest turn whose calls were held back for one more, and since when, monotonic ms. */
  #held: { readonly turn: number; readonly since: number } | null = null

  constructor({ clock, timers }: ClientRuntime, owner: DeadlinesOwner) {
    this.#clock = clock
    this.#timers = timers
    this.#owner = owner
    this.#wheel = new TimerWheel(clock, timers, (alarm) => {
      if (alarm instanceof PauseAlarm) owner.wake(alarm.call)
      else this.#fire(alarm)
    })
  }

  // Alarms.

  /** Lets the call wait for its newest attempt, in `request`, until `untilMs` of the monotonic clock. */
  awaitAttempt(call: Call, request: Request, untilMs: number): void {
    this.resume(call)
    call.request = request
    // V8 allocates nothing for whole numbers, and the steps of the wheel are no finer.
    call.wakeAt = Math.ceil(untilMs)
    if (call.wakeAt < request.alarmAt) this.#set(request, call.wakeAt)
  }

  /** Lets the call wait outside of any request until `untilMs` of the monotonic clock. */
  pause(call: Call, untilMs: number): void {
    call.pause ??= new PauseAlarm(call)
    this.#wheel.set(call.pause, untilMs)
  }

  /** Ends the pause of the call, if it has one. */
  resume(call: Call): void {
    if (call.pause === null) return
    this.#wheel.cancel(call.pause)
    call.pause = null
  }

  /** Cancels the alarm of a request that is over. */
  cancel(request: Request): void {
    this.#wheel.cancel(request)
  }

  /** Returns all calls that are not done. */
  calls(): Call[] {
    return this.#wheel
      .alarms()
      .flatMap((alarm) => (alarm instanceof PauseAlarm ? alarm.call : waitingIn(alarm)))
  }

  stop(): void {
    this.#wheel.stop()
  }

  #set(request: Request, at: number): void {
    request.alarmAt = at
    this.#wheel.set(request, at)
  }

  #fire(request: Request): void {
    const now = this.#clock.monotonicMs()
    const waiting = waitingIn(request)
    const due = waiting.filter(({ wakeAt }) => wakeAt <= now)
    let next = Number.POSITIVE_INFINITY
    for (const { wakeAt } of waiting) if (wakeAt > now) next = Math.min(next, wakeAt)
    request.alarmAt = next
    if (next < Number.POSITIVE_INFINITY) this.#set(request, next)
    for (const call of due) this.#owner.wake(call)
  }

  // Long turns of the event loop.

  /** Notes that the call begins in this turn. */
  enter(call: Call, now: number): void {
    if (this.#turnStartedAt === null) {
      this.#turnStartedAt = now
      this.#turn += 1
      this.#timers.endOfTurn(this.#endTurn)
    }
    call.turn = this.#turn
  }

  /** Is told that calls which were about to leave at the end of this turn leave at the end of the next one. */
  held(): void {
    // Once for each turn: a deadline must not move on for ever.
    if (this.#held?.turn !== this.#turn) this.#held = { turn: this.#turn, since: this.#clock.monotonicMs() }
  }

  /** Is told that the calls which were held back leave now. */
  released(): void {
    if (this.#held === null) return
    const { turn, since } = this.#held
    this.#held = { turn, since: Number.POSITIVE_INFINITY }
    this.#compensateStall(turn, since)
  }

  readonly #endTurn = (): void => {
    const startedAt = this.#turnStartedAt ?? this.#clock.monotonicMs()
    this.#turnStartedAt = null
    this.onTurnEnd?.(this.#compensateStall(this.#turn, startedAt))
  }

  /**
   * Moves the deadlines of the calls that began in this turn and have not left yet, if the program has computed for long since then: they
   * could not leave. Only of these: if every turn is long, the deadline of a call that finds no node would otherwise move on for ever.
   * Returns by how much, ms.
   */
  #compensateStall(turn: number, since: number): number {
    const delayMs = this.#clock.monotonicMs() - since
    if (delayMs < STALL_THRESHOLD_MS) return 0
    for (const call of this.calls())
      if (call.turn === turn && call.attempts === 0) this.#postpone(call, delayMs)
    return delayMs
  }

  #postpone(call: Call, delayMs: number): void {
    call.deadlineAt += delayMs
    const { request, phase } = call
    if (phase === 'session') this.pause(call, call.deadlineAt)
    else if (request !== null) {
      const now = this.#clock.monotonicMs()
      this.awaitAttempt(call, request, Math.min(now + call.attemptMs, call.deadlineAt))
    }
  }
}

/** Returns the calls whose newest attempt is in the request. The others are over, or have begun another attempt. */
function waitingIn(request: Request): Call[] {
  return request.calls.filter((call) => call.request === request)
}
