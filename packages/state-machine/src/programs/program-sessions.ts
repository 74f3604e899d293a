// Predicts, for the leader, what apply will decide about the attempts in the next log entry (docs/internals/programs.md, "Exactly once").
//
// An attempt that would fail is logged all the same, so a deposed leader never judges a session, and acknowledgements always reach the
// log.
//
// Replies over 1 KiB may fill a session up to 2 MiB, and a shard up to 32 MiB. Beyond that the program is undone and answered with
// `SESSION_WINDOW`, and the client sends it again. An idle client acknowledges such a reply after a second.
import { limits, type LoggedProgram, type ProgramAttempt } from '@quorate/protocol'
import type { SessionTable } from '../sessions/session-table.ts'
import type { Session } from '../sessions/session.ts'
import type { SlotTable } from '../slots/slot-table.ts'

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

/** How the earlier programs of the log entry will change a session. */
interface PendingSession {
  readonly applied: Session
  ackedUpTo: number
  readonly sequences: Set<number>
  replyBytes: number
}

/** Valid until the next log entry is applied. It never changes the state. */
export class ProgramSessions {
  readonly #sessions: SessionTable
  readonly #slots: SlotTable
  readonly #stamp: number
  readonly #clock: number
  /** Keyed by the version in the session's id, which is unique in a shard. */
  readonly #pending = new Map<number, PendingSession>()
  #replyBytes = 0

  /** `stamp` and `clock` are those of the next log entry. */
  constructor(sessions: SessionTable, slots: SlotTable, stamp: number, clock: number) {
    this.#sessions = sessions
    this.#slots = slots
    this.#stamp = stamp
    this.#clock = clock
  }

  /** Returns true only if `checkAttempt` will accept the attempt after the programs that were added so far. */
  mayRun(attempt: ProgramAttempt, slot: number): boolean {
    const session = this.#sessionOf(attempt)
    if (session === undefined || !this.#slots.isServed(slot) || this.#stamp > attempt.notAfter) return false
    // A skipped attempt is still logged, so its acknowledgement frees stored answers.
    if (this.#sessions.answerBytes > limits.storedAnswersBytesPerShard) return false
    const { sequence } = attempt
    const ackedUpTo = Math.max(session.ackedUpTo, attempt.ackedUpTo)
    if (sequence <= ackedUpTo || sequence > ackedUpTo + limits.sessionWindow) return false
    return !session.sequences.has(sequence) && session.applied.answers.get(sequence) === undefined
  }

  /** Returns whether the session can store a reply of this size. A reply is never cut, because a retry needs all of it. */
  mayStore(attempt: ProgramAttempt, bytes: number): boolean {
    if (bytes <= limits.storedAnswerBytes) return true
    const session = this.#sessionOf(attempt)
    if (session === undefined) return false
    if (this.#sessions.answerBytes + this.#replyBytes + bytes > SHARD_BYTES_MAX) return false
    const ackedUpTo = Math.max(session.ackedUpTo, attempt.ackedUpTo)
    const kept =
      session.applied.answers.bytesAbove(ackedUpTo) - (attempt.sequence === ackedUpTo + 1 ? OLDEST_BYTES : 0)
    return kept + session.replyBytes + bytes <= SESSION_BYTES_MAX
  }

  /** Records the next program of the log entry. A skipped attempt uses up its sequence too, because apply may store MOVED under it. */
  add({ attempt, result }: LoggedProgram): void {
    if (attempt === null) return
    const session = this.#sessionOf(attempt)
    if (session === undefined) return
    session.ackedUpTo = Math.max(session.ackedUpTo, attempt.ackedUpTo)
    session.sequences.add(attempt.sequence)
    session.replyBytes += result?.reply.length ?? 0
    this.#replyBytes += result?.reply.length ?? 0
  }

  #sessionOf({ session: id }: ProgramAttempt): PendingSession | undefined {
    const applied = this.#sessions.peek(id, this.#clock)
    if (applied === undefined) return undefined
    let pending = this.#pending.get(id.version)
    if (pending === undefined) {
      pending = { applied, ackedUpTo: applied.ackedUpTo, sequences: new Set(), replyBytes: 0 }
      this.#pending.set(id.version, pending)
    }
    return pending
  }
}
