// Drops late writing programs from a backlog, so that an overloaded shard runs those that can still be answered in time
// (docs/internals/backpressure.md, "Late requests"). A dropped program is refused as `write_queue` at its deadline.
import type { ProgramAttempt } from '@quorate/protocol'
import { LateRule, type Timers } from '@quorate/runtime'
import type { Requester } from '../../base/requests.ts'

export interface BackloggedProgram {
  /** Null for the leader's own programs, which have no deadline. */
  readonly attempt: ProgramAttempt | null
  readonly requester: Requester
  /** The stamp of the first batch that found the program in a backlog. Its wait counts from then, so an arrival reads no clock. */
  waitsSince?: number
}

const nameOf = ({ session, sequence }: ProgramAttempt): string => `${session.version}:${sequence}`

export class LatePrograms {
  readonly #timers: Timers
  /** True if the previous batch did not come to all programs that waited when it began. */
  #hasBacklog = false
  readonly #rule = new LateRule('drop')
  /** The names of dropped programs, until their deadlines. A copy that ran after newer programs could undo their writes. */
  readonly #dropped = new Set<string>()

  constructor(timers: Timers) {
    this.#timers = timers
  }

  batchEnded(hasBacklog: boolean): void {
    this.#hasBacklog = hasBacklog
    if (!hasBacklog) this.#rule.backlogEnded()
  }

  /** Removes programs until none of the first `count` is to be dropped, and returns them. The others keep their order. */
  drop<Program extends BackloggedProgram>(waiting: Program[], count: number, stamp: number): Program[] {
    if (!this.#hasBacklog && this.#dropped.size === 0) return []
    const firstNew = waiting.findLastIndex(({ waitsSince }) => waitsSince !== undefined) + 1
    for (const program of waiting.slice(firstNew)) program.waitsSince = stamp
    const kept: Program[] = []
    const dropped: Program[] = []
    const keptNames = new Set<string>()
    for (const program of waiting) {
      if (kept.length === count) break
      if (this.#dropIfLate(program, stamp, keptNames)) dropped.push(program)
      else kept.push(program)
    }
    if (dropped.length > 0) waiting.splice(0, kept.length + dropped.length, ...kept)
    return dropped
  }

  #dropIfLate(
    { attempt, requester, waitsSince }: BackloggedProgram,
    stamp: number,
    keptNames: Set<string>,
  ): boolean {
    if (attempt === null || waitsSince === undefined) return false
    const name = nameOf(attempt)
    // A copy has less time left than the attempt before it had. If its own wait counted, it would be dropped and take that attempt with it.
    if (keptNames.has(name)) return false
    const verdict = this.#rule.judge(stamp - waitsSince, attempt.notAfter - waitsSince)
    // An expired program stays in the batch, which does not run it. Apply then gives it the stored answer of an earlier attempt, or LATE.
    if (verdict === 'expired') return false
    if (verdict === 'start' && !this.#dropped.has(name)) {
      keptNames.add(name)
      return false
    }
    this.#dropped.add(name)
    // After an earlier refusal, the client would retry the program behind newer ones.
    this.#timers.after(attempt.notAfter - stamp + 1, () => {
      this.#dropped.delete(name)
      requester.refused('write_queue')
    })
    return true
  }
}
