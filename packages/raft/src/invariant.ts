// Invariant violations. Invariants are checked in production too, and a violation stops the replica.
//
// A violation that shows the replica's own log to be wrong quarantines the replica; any other violation halts the node.

/** Identifies the violated invariant. The codes must stay stable, because hosts and operators act on them. */
export type InvariantCode =
  /** This replica's log lacks entries that it acknowledged to the leader, so its disk has lost data. */
  | 'LOST_ACKNOWLEDGED'
  /** A committed entry would be replaced, or the leader's log contradicts it. */
  | 'COMMITTED_CONFLICT'
  /** Two leaders in one term (Figure 3.2, election safety). */
  | 'TWO_LEADERS'
  /** The commit index would decrease, or point past the end of the log. */
  | 'COMMIT_OUT_OF_RANGE'
  /** A peer's matchIndex lies outside the leader's log, or its nextIndex is not above it. */
  | 'PROGRESS_OUT_OF_RANGE'
  /** The log would have a gap or a decreasing term, or would lose entries that it must keep. */
  | 'LOG_SHAPE'
  /** Compaction beyond what is applied and durable. */
  | 'COMPACTED_TOO_FAR'
  /** A configuration that is not well formed, or a second change while one is in flight. */
  | 'CONFIGURATION'
  /** The host violated its contract by passing an impossible index, number or time. */
  | 'HOST'

/**
 * Thrown by `step` when continuing could violate a safety guarantee. The replica's state is undefined afterwards, so the host must not step
 * it again. `LOST_ACKNOWLEDGED` and `COMMITTED_CONFLICT` quarantine the replica, which then needs a new identity. The other codes indicate
 * bugs.
 */
export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation'
  readonly code: InvariantCode

  constructor(code: InvariantCode, message: string) {
    super(`${code}: ${message}`)
    this.code = code
  }
}

export function violated(code: InvariantCode, message: string): never {
  throw new InvariantViolation(code, message)
}
