// Computes `notAfter`: the time of the log clock after which a command must not be executed (docs/internals/sessions.md, "Sessions").
import { limits } from '@quorate/protocol'

/** A reading of a group's log clock that came with a reply. */
export interface LogTime {
  /** The leader's time L when it answered, ms. */
  readonly leaderTime: number
  /** When the request of this very reply left, monotonic ms: L may have been read right then. */
  readonly sentAt: number
  /** When the reply arrived, monotonic ms. */
  readonly receivedAt: number
}

/**
 * Returns the L of a reply plus the client's own monotonic time from the request of that reply to the deadline. L was read somewhere
 * between the request and the reply. Counting from the request, `notAfter` is never before the deadline. Counting from the reply never
 * overstates L, so the bound `allowed` stays within the 60 s ahead of L that a leader accepts. No wall clock is involved. After a stall
 * past the deadline the result lies in the past: a command that leaves only then must not take effect any more.
 */
export function notAfterOf(time: LogTime, now: number, deadlineAt: number): number {
  const wanted = time.leaderTime + (deadlineAt - time.sentAt)
  const allowed = time.leaderTime + (now - time.receivedAt) + limits.operationTimeoutMsMax
  return Math.max(0, Math.floor(Math.min(Math.ceil(wanted), allowed, Number.MAX_SAFE_INTEGER)))
}

/**
 * Returns the reply that bounds L better from now on. L minus the client's own time lies between `leaderTime - receivedAt` and
 * `leaderTime - sentAt`. A reply that came late, as from a stalled leader, leaves this range wide, and a command could take effect after
 * its deadline by as much. So the smaller upper bound wins, until a reply refutes it: L was moved forward, or another leader's L is ahead.
 */
export function tighterTime(known: LogTime | null, received: LogTime): LogTime {
  if (known === null) return received
  const knownMax = known.leaderTime - known.sentAt
  const isTighter = received.leaderTime - received.sentAt <= knownMax
  const refutes = received.leaderTime - received.receivedAt > knownMax
  return isTighter || refutes ? received : known
}
