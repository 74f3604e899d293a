// Drops late writing programs from a backlog, so that an overloaded shard runs those that can still be answered in time
// (docs/internals/backpressure.md, "Late requests").
import type { ProgramAttempt } from '@quorate/protocol'
import type { Timers } from '@quorate/runtime'
import { LATE_FRACTION } from '../../base/read-waiter.ts'
import type { Requester } from '../../base/requests.ts'

export interface BackloggedProgram {
  /** Null for the leader's own programs, which have no deadline. */
  readonly attempt: ProgramAttempt | null
  readonly requester: Requester
  /** The log time after which the program is late. It is unset until the program is in a backlog. */
  lateAfter?: number
}

const nameOf = ({ session, sequence }: ProgramAttempt): string => `${session.version}:${sequence}`

export class LatePrograms {
  readonly #timers: Timers
  /** True if the previous batch did not come to all programs that waited when it began. */
  #hasBacklog = false
  /** Until a program of the backlog has missed its deadline, the backlog may be a burst that the shard can serve whole. */
  #hasMissedDeadline = false
  /** The names of dropped programs, until their deadlines. A copy that ran after newer programs could undo their writes. */
  readonly #dropped = new Set<string>()

  constructor(timers: Timers) {
    this.#timers = timers
  }

  batchEnded(hasBacklog: boolean): void {
    this.#hasBacklog = hasBacklog
    this.#hasMissedDeadline &&= hasBacklog
  }

  /** Removes programs until none of the first `count` is to be dropped, and returns them. The others keep their order. */
  drop<Program extends BackloggedProgram>(waiting: Program[], count: number, stamp: number): Program[] {
    if (!this.#hasBacklog && this.#dropped.size === 0) return []
    const kept: Program[] = []
    const dropped: Program[] = []
    for (const program of waiting) {
      if (kept.length === count) break
      if (this.#dropIfLate(program, stamp)) dropped.push(program)
      else kept.push(program)
    }
    if (dropped.length > 0) waiting.splice(0, kept.length + dropped.length, ...kept)
    return dropped
  }

  #dropIfLate(program: BackloggedProgram, stamp: number): boolean {
    const { attempt, requester } = program
    if (attempt === null) return false
    const remainingMs = attempt.notAfter - stamp
    if (remainingMs < 0) {
      this.#hasMissedDeadline ||= program.lateAfter !== undefined
      return false
    }
    program.lateAfter ??= stamp + LATE_FRACTION * remainingMs
    const isLate = this.#hasMissedDeadline && stamp > program.lateAfter
    if (!isLate && (this.#dropped.size === 0 || !this.#dropped.has(nameOf(attempt)))) return false
    const name = nameOf(attempt)
    this.#dropped.add(name)
    // After an earlier refusal, the client would retry the program behind newer ones.
    this.#timers.after(remainingMs + 1, () => {
      this.#dropped.delete(name)
      requester.refused('write_queue')
    })
    return true
  }
}
