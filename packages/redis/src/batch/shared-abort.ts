// Decides when a call ends that carries the writes of several connections, and cannot leave out one of them (docs/correctness.md, rule 53).
//
// A shared write with an open attempt goes on while one of its clients waits, because ending it would give that client an unknown outcome
// in an ordinary failover.
import type { AbortCheck } from '@quorate/protocol'

/**
 * Without an open attempt, one abandoned write ends the call, and the others start again. With one, the others could not start again, and
 * would fail with an unknown outcome. The call then goes on until all are abandoned.
 */
export function sharedAbortCheck<Member>(
  members: readonly Member[],
  checkOf: (member: Member) => AbortCheck | undefined,
): AbortCheck {
  return (hasOpenAttempt) => {
    const isAborted = (member: Member): boolean => checkOf(member)?.(hasOpenAttempt) === true
    return hasOpenAttempt ? members.every(isAborted) : members.some(isAborted)
  }
}
