// Decides whether an attempt of a write is executed (docs/internals/sessions.md, "Order of apply").
//
// A new client knows no log time, so it opens its first session with `notAfter` 0. The leader answers `LATE` with its time, and the
// client tries again. A delayed request thus cannot open a session long afterwards.
//
// When a slot has moved, `MOVED` proves nothing about earlier attempts, unless the attempt had the flag `settles` and went through the old
// shard's log. The client sets the flag only after it learns of a move.
import { type Answer, limits, type Position, type ProgramAttempt, type RefusalCode } from '@quorate/protocol'
import type { StoredSession } from '../sessions/session.ts'
import type { MovedAnswer } from '../sessions/stored-answer.ts'
import { isServed, type SlotOwner } from '../slots/slot-owner.ts'
import type { ApplyContext } from './apply-context.ts'

/** Returns null if the attempt must be executed, and otherwise its answer. `ProgramSessions.mayRun` predicts this decision. */
export function checkAttempt(
  attempt: Pick<ProgramAttempt, 'sequence' | 'notAfter' | 'settles'>,
  { epoch, state }: SlotOwner,
  session: StoredSession,
  context: ApplyContext,
): Answer | null {
  const { sequence } = attempt
  if (sequence <= session.ackedUpTo) return refused(context, 'STALE', epoch)
  const stored = session.answers.get(sequence)
  if (stored !== undefined) return stored
  if (!isServed(state))
    return attempt.settles
      ? storeMovedRefusal(sequence, epoch, session, context)
      : refused(context, 'MOVED', epoch)
  if (context.stamp > attempt.notAfter) return refused(context, 'LATE', epoch)
  if (sequence > session.ackedUpTo + limits.sessionWindow) return refused(context, 'SESSION_WINDOW', epoch)
  return null
}

/**
 * Refuses a command that has the `settles` flag, and stores the refusal in the session. No other attempt with this sequence number can then
 * execute, even if the slot moves back. A sequence number beyond the session's window is refused without being stored, so that the session
 * cannot grow without bound.
 */
function storeMovedRefusal(
  sequence: number,
  epoch: number,
  session: StoredSession,
  context: ApplyContext,
): Answer {
  if (sequence > session.ackedUpTo + limits.sessionWindow) return refused(context, 'SESSION_WINDOW', epoch)
  const answer: MovedAnswer = { type: 'refused', code: 'MOVED', position: positionOf(context, epoch) }
  context.sessions.store(session, sequence, answer)
  return answer
}

/** Refuses a command. Nothing changes or is stored, so the same operation may be tried again. */
export function refused(context: ApplyContext, code: RefusalCode, epoch: number): Answer {
  return { type: 'refused', code, position: positionOf(context, epoch) }
}

/**
 * Returns the position for an answer. It has the new version if the command changed something, and otherwise the current version, as for a
 * read.
 */
export function positionOf(context: ApplyContext, epoch: number): Position {
  return { epoch, version: context.lastVersion, t: context.clock }
}
