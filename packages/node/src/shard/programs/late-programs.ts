// Reorders a backlog of writing programs, so that an overloaded shard runs those that can still be answered in time
// (docs/internals/backpressure.md, "Late requests").
import { LATE_FRACTION } from '../../base/read-waiter.ts'

export interface BackloggedProgram {
  /** Null for the leader's own programs, which have no deadline. */
  readonly attempt: { readonly notAfter: number } | null
  /** The log time after which the program is late. It is unset until the program is in a backlog, and Infinity once it was postponed. */
  lateAfter?: number
}

/** Moves the late ones among the first `count` programs to the end. Each moves only once, so that it is answered even if the overload lasts. */
export function postponeLate(waiting: BackloggedProgram[], count: number, stamp: number): void {
  const isLate = (program: BackloggedProgram): boolean => {
    if (program.attempt === null || stamp > program.attempt.notAfter) return false
    program.lateAfter ??= stamp + LATE_FRACTION * (program.attempt.notAfter - stamp)
    return stamp > program.lateAfter
  }
  const first = waiting.slice(0, count)
  const late = first.filter(isLate)
  if (late.length === 0) return
  waiting.splice(0, count, ...first.filter((program) => !isLate(program)))
  for (const program of late) program.lateAfter = Infinity
  waiting.push(...late)
}
