/** How much is known of a failed operation. After `not-done` the effect never comes (docs/internals/sessions.md). */
export type Outcome = 'not-done' | 'unknown'

/** Every code that a user can meet; `docs/guide/errors.md` has a row for each. Stable. */
export const errorCodes = [
  'NOT_LEADER',
  'NO_LEADER',
  'OVERLOADED',
  'DISK_FULL',
  'WRONG_SHARD',
  'MOVED',
  'STALE',
  'LATE',
  'SESSION_EXPIRED',
  'SESSION_WINDOW',
  'SESSIONS_FULL',
  'NOT_A_NUMBER',
  'OVERFLOW',
  'KEY_INVALID',
  'VALUE_INVALID',
  'VALUE_TOO_LARGE',
  'ARGUMENT_INVALID',
  'UNKNOWN_COMMAND',
  'BAD_FRAME',
  'PROTOCOL_VERSION',
  'WRONG_CLUSTER',
  'CANNOT_CONNECT',
  'TIMEOUT',
  'ABORTED',
  'CLOSED',
  'LEADERSHIP_LOST',
  'REPLICA_STOPPED',
  'TOO_OLD',
  'CONFLICT',
  'UNKNOWN_NODE',
  'UNKNOWN_SHARD',
  'UNSAFE',
  'MIXED_VERSIONS',
  'NOT_ALLOWED',
] as const

export type ErrorCode = (typeof errorCodes)[number]

/** A failure of operation. Programming mistakes are assertions instead, and have no code. */
export class QuorateError extends Error {
  override readonly name = 'QuorateError'
  readonly code: ErrorCode
  readonly outcome: Outcome
  /** What a person can do about it. */
  readonly hint: string | undefined
  constructor(
    code: ErrorCode,
    outcome: Outcome,
    message: string,
    options: ErrorOptions & { hint?: string | undefined } = {},
  ) {
    super(message, options)
    this.code = code
    this.outcome = outcome
    this.hint = options.hint
  }
}
