// Computes `notAfter`: the time of the log clock after which a command must not be executed (docs/internals/sessions.md, "Sessions").
import { limits } from '@quorate/protocol'

/** A reading of a group's log clock that came with a reply. */
export interface LogTime {
  /** The leader's log time (L) when it answered, in ms. */
  readonly leaderTime: number
  /** When the request for this reply was sent, in monotonic ms. This is the earliest moment at which `leaderTime` can have been read. */
  readonly sentAt: number
  /** When the reply arrived, in monotonic ms. */
  readonly receivedAt: number
}

/**
 * Converts a monotonic deadline to log time, without using a wall clock. The leader read `leaderTime` at some point between `sentAt` and
 * `receivedAt`, which gives two bounds:
 * - `wanted` is measured from `sentAt`, so it is never before the deadline.
 * - `allowed` is measured from `receivedAt`, so it is never more than 60 s ahead of the leader's clock, the most that a leader accepts.
 *
 * After a stall past the deadline the result is in the past, because a command sent so late must not take effect.
 */
export function notAfterOf(time: LogTime, now: number, deadlineAt: number): number {
  const wanted = time.leaderTime + (deadlineAt - time.sentAt)
  const allowed = time.leaderTime + (now - time.receivedAt) + limits.operationTimeoutMsMax
  return Math.max(0, Math.floor(Math.min(Math.ceil(wanted), allowed, Number.MAX_SAFE_INTEGER)))
}

/**
 * Returns the more accurate of two readings of the leader's log time.
 *
 * The offset between the log time and the client's clock lies between `leaderTime - receivedAt` and `leaderTime - sentAt`. A slow reply
 * widens this range, and a command could take effect that much after its deadline. The reading with the smaller upper bound is therefore
 * kept.
 *
 * A new reading also wins if it contradicts the old one, because the log time jumped forward or a new leader's time is ahead.
 */
export function tighterTime(known: LogTime | null, received: LogTime): LogTime {
  if (known === null) return received
  const knownMax = known.leaderTime - known.sentAt
  const isTighter = received.leaderTime - received.sentAt <= knownMax
  const refutes = received.leaderTime - received.receivedAt > knownMax
  return isTighter || refutes ? received : known
}
