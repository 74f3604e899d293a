// Predicts, for the leader, what apply will decide about the attempts in the next log entry (docs/internals/programs.md, "Exactly once").
//
// An attempt that would fail is logged all the same, so a deposed leader never judges a session, and acknowledgements always reach the
// log.
//
// Replies over 1 KiB may fill a session up to 2 MiB, and a shard up to 32 MiB. Beyond that the program is undone and answered with
// `SESSION_WINDOW`, and the client sends it again. An idle client acknowledges such a reply after a second.
import { limits, type LoggedProgram, type ProgramAttempt } from '@quorate/protocol'
import type { SessionTable } from '../sessions/session-table.ts'
import { type StoredSession, sessionName } from '../sessions/session.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import { PendingAttempts } from './pending-attempts.ts'

/**
 * A reply over 1 KiB is stored only if its session then has at most 2 MiB of answers. A session is one row, which must still fit into a
 * snapshot's frame after a full window of small answers.
 */
const SESSION_BYTES_MAX = 2_097_152
/**
 * Extra space (640 KiB) for the reply of the oldest unacknowledged program. Later replies cannot be acknowledged before it, so it must not
 * wait for them to free their space.
 */
const OLDEST_BYTES = 655_360
/** The shard stops storing large replies at this total, which is half the size at which it would refuse every write. */
const SHARD_BYTES_MAX = limits.storedAnswersBytesPerShard / 2

/** A session as it will be directly before an attempt. */
interface PredictedSession {
  readonly applied: StoredSession
  readonly ackedUpTo: number
  /** True if an unapplied attempt has the same sequence. */
  readonly isRepeated: boolean
  /** The size of the unapplied replies. */
  readonly replyBytes: number
}

/** Serves one log entry. It never changes the state, and keeps no session, because apply may go on and clone it. */
export class ProgramSessions {
  /** The programs that were added. */
  readonly attempts: PendingAttempts = new PendingAttempts()
  readonly #sessions: SessionTable
  readonly #slots: SlotTable
  readonly #stamp: number
  readonly #clock: number
  readonly #unapplied: () => PendingAttempts[]

  /** `stamp` and `clock` are those of the next log entry, and `unapplied` returns the attempts of the unapplied entries before it. */
  constructor(
    sessions: SessionTable,
    slots: SlotTable,
    stamp: number,
    clock: number,
    unapplied: () => PendingAttempts[],
  ) {
    this.#sessions = sessions
    this.#slots = slots
    this.#stamp = stamp
    this.#clock = clock
    this.#unapplied = unapplied
  }

  /** Returns true only if `checkAttempt` will accept the attempt after the programs that were added so far. */
  mayRun(attempt: ProgramAttempt, slot: number): boolean {
    const session = this.#sessionBefore(attempt)
    if (session === undefined || !this.#slots.isServed(slot) || this.#stamp > attempt.notAfter) return false
    // A skipped attempt is still logged, so its acknowledgement frees stored answers.
    if (this.#sessions.answerBytes > limits.storedAnswersBytesPerShard) return false
    const { sequence } = attempt
    const { ackedUpTo } = session
    if (sequence <= ackedUpTo || sequence > ackedUpTo + limits.sessionWindow) return false
    return !session.isRepeated && session.applied.answers.get(sequence) === undefined
  }

  /** Returns whether the session can store a reply of this size. A reply is never cut, because a retry needs all of it. */
  mayStore(attempt: ProgramAttempt, bytes: number): boolean {
    if (bytes <= limits.storedAnswerBytes) return true
    const session = this.#sessionBefore(attempt)
    if (session === undefined) return false
    const replyBytes = this.#pending.reduce((sum, pending) => sum + pending.replyBytes, 0)
    if (this.#sessions.answerBytes + replyBytes + bytes > SHARD_BYTES_MAX) return false
    const { ackedUpTo } = session
    const kept =
      session.applied.answers.bytesAbove(ackedUpTo) - (attempt.sequence === ackedUpTo + 1 ? OLDEST_BYTES : 0)
    return kept + session.replyBytes + bytes <= SESSION_BYTES_MAX
  }

  /** Records the next program of the log entry. A skipped attempt uses up its sequence too, because apply may store MOVED under it. */
  add({ attempt, result }: LoggedProgram): void {
    if (attempt !== null)
      this.attempts.add(attempt.session, attempt.ackedUpTo, [attempt.sequence], result?.reply.length ?? 0)
  }

  get #pending(): PendingAttempts[] {
    return [...this.#unapplied(), this.attempts]
  }

  #sessionBefore(attempt: ProgramAttempt): PredictedSession | undefined {
    const applied = this.#sessions.peek(attempt.session, this.#clock)
    if (applied === undefined) return undefined
    const name = sessionName(attempt.session)
    let ackedUpTo = Math.max(applied.ackedUpTo, attempt.ackedUpTo)
    let isRepeated = false
    let replyBytes = 0
    for (const { sessions } of this.#pending) {
      const pending = sessions.get(name)
      if (pending === undefined) continue
      ackedUpTo = Math.max(ackedUpTo, pending.ackedUpTo)
      isRepeated ||= pending.sequences.has(attempt.sequence)
      replyBytes += pending.replyBytes
    }
    return { applied, ackedUpTo, isRepeated, replyBytes }
  }
}
