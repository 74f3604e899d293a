// Wakes calls whose timers expire, and extends the deadlines of calls that could not be sent because the event loop was blocked.
import type { Clock, Timers } from '@quorate/runtime'
import type { ClientRuntime } from '../runtime.ts'
import { STALL_THRESHOLD_MS } from '../time/stall-tolerant-timers.ts'
import { TimerWheel } from '../time/timer-wheel.ts'
import { type Call, type CallAlarm, PauseAlarm, type Request } from './call.ts'
import { callAborted } from './failures.ts'
import type { Failure } from './outcome.ts'

export interface DeadlinesOwner {
  readonly elections: { check(call: Call): void }
  /** Called when the call's pause ends or its latest attempt times out. The deadline may have passed too. */
  wake(call: Call): void
  fail(call: Call, failure: Failure): void
}

/**
 * The alarms of all calls. The calls of a request share one alarm, because there are thousands of calls but only dozens of requests.
 * Invariant: every call that has started and is not done has an alarm.
 */
export class Deadlines {
  /**
   * Called at the end of each event loop turn in which calls started. `delayMs` is how far their deadlines were extended, or 0 after a
   * short turn.
   */
  onTurnEnd: ((delayMs: number) => void) | null = null
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #owner: DeadlinesOwner
  readonly #wheel: TimerWheel<CallAlarm>
  /** When the first call of this event loop turn started, in monotonic ms; null if no call has started. */
  #turnStartedAt: number | null = null
  /** Counts the turns of the event loop in which calls began. */
  #turn = 0
  /** The latest event loop turn whose calls were not sent until the following turn. `since` is when they were deferred, in monotonic ms. */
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

  // Setting and cancelling the timers that wake calls.

  /** Records `request` as the call's latest attempt, which times out at the monotonic time `untilMs`. */
  awaitAttempt(call: Call, request: Request, untilMs: number): void {
    this.resume(call)
    call.request = request
    // Round up, because V8 stores integers without allocating, and the timer wheel has no finer resolution anyway.
    call.wakeAt = Math.ceil(untilMs)
    if (call.wakeAt < request.alarmAt) this.#set(request, call.wakeAt)
  }

  /** Schedules a wake-up at the monotonic time `untilMs` for a call that is not part of a request. */
  pause(call: Call, untilMs: number): void {
    call.pause ??= new PauseAlarm(call)
    call.wakeAt = Math.ceil(untilMs)
    this.#wheel.set(call.pause, untilMs)
  }

  /** Cancels the call's pause alarm, if any. */
  resume(call: Call): void {
    if (call.pause === null) return
    this.#wheel.cancel(call.pause)
    call.pause = null
  }

  /** Cancels the alarm of a finished request. */
  cancel(request: Request): void {
    this.#wheel.cancel(request)
  }

  /** Returns all calls that are not done. */
  calls(): Call[] {
    // A large `setMany` causes long turns, after each of which this runs. `flatMap` takes several times as long as this loop.
    const calls: Call[] = []
    for (const alarm of this.#wheel.alarms())
      if (alarm instanceof PauseAlarm) calls.push(alarm.call)
      else calls.push(...waitingIn(alarm))
    return calls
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

  // Compensation for event loop stalls.

  /** Records that the call starts in the current event loop turn. */
  enter(call: Call, now: number): void {
    if (this.#turnStartedAt === null) {
      this.#turnStartedAt = now
      this.#turn += 1
      this.#timers.endOfTurn(this.#endTurn)
    }
    call.turn = this.#turn
  }

  /** Called when the flush of queued calls is deferred from the end of this event loop turn to the end of the next. */
  held(): void {
    // Record each turn only once, so that a deadline cannot be extended indefinitely.
    if (this.#held?.turn !== this.#turn) this.#held = { turn: this.#turn, since: this.#clock.monotonicMs() }
  }

  /** Called when the deferred calls are about to be sent. */
  released(): void {
    if (this.#held === null) return
    const { turn, since } = this.#held
    this.#held = { turn, since: Number.POSITIVE_INFINITY }
    this.#compensateStall(turn, since)
  }

  /** Asks again whether the calls of unsent requests are still wanted, after they have waited for a handshake or through a stall. */
  failAborted(requests: readonly Request[]): void {
    const calls = requests.flatMap(waitingIn)
    for (const call of calls) this.#owner.elections.check(call)
    for (const call of calls) if (call.isAborted) this.#owner.fail(call, callAborted)
  }

  readonly #endTurn = (): void => {
    const startedAt = this.#turnStartedAt ?? this.#clock.monotonicMs()
    this.#turnStartedAt = null
    this.onTurnEnd?.(this.#compensateStall(this.#turn, startedAt))
  }

  /**
   * If the event loop has stalled since `since`, extends the deadlines of the unsent calls that started in `turn`, because they had no
   * chance to be sent. Calls from other turns are not extended: if every turn were long, a call that cannot reach a node would never time
   * out. Nor are the writes of the Redis port, whose clients have kept running and may have given up. Returns the extension in ms.
   */
  #compensateStall(turn: number, since: number): number {
    const delayMs = this.#clock.monotonicMs() - since
    if (delayMs < STALL_THRESHOLD_MS) return 0
    for (const call of this.calls())
      if (
        call.turn === turn &&
        call.sent.attempts === 0 &&
        (call.kind === 'read' || call.abortCheck === undefined)
      )
        this.#postpone(call, delayMs)
    return delayMs
  }

  /**
   * Extends the deadline of a held read whose alarm is late. It could not be sent during the stall, even if the earlier write had its
   * answer. A held write times out instead, because after a long stall it would undo the newer writes of other clients.
   */
  compensateHeld(call: Call, now: number): void {
    if (call.phase !== 'held' || call.kind !== 'read' || now - call.wakeAt < STALL_THRESHOLD_MS) return
    call.deadlineAt += now - call.wakeAt
    call.wakeAt = Math.ceil(now)
  }

  #postpone(call: Call, delayMs: number): void {
    call.deadlineAt += delayMs
    const untilMs = Math.min(this.#clock.monotonicMs() + call.attemptMs, call.deadlineAt)
    if (call.request !== null) this.awaitAttempt(call, call.request, untilMs)
    // `compensateHeld` must not count this stall again.
    else call.wakeAt += Math.ceil(delayMs)
  }
}

/** Returns the calls whose latest attempt is in this request. Its other calls have finished or have started another attempt. */
function waitingIn(request: Request): Call[] {
  return request.calls.filter((call) => call.request === request)
}
