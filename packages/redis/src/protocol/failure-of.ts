// Converts failed operations into Redis error replies.
import { QuorateError } from '@quorate/client'
import { ErrorReply } from '@quorate/protocol'
import { CommandError } from '@quorate/redis-commands'
import { causeOf, type ErrorCause, ErrorWithCause } from './error-causes.ts'
import type { PortReply } from './reply.ts'

const suffixes = {
  'not-done': 'nothing was done',
  unknown: 'it may have been done',
  partial: 'a part may have been done',
} as const

/** An error reply that includes the outcome, because retrying after `unknown` may execute the command twice. */
class OperationFailure extends ErrorWithCause {
  readonly reason: string
  readonly outcome: keyof typeof suffixes

  constructor(reason: string, outcome: keyof typeof suffixes, cause: ErrorCause | null) {
    super(`${reason}; ${suffixes[outcome]}`, cause)
    this.reason = reason
    this.outcome = outcome
  }
}

export const failureOf = (error: QuorateError): ErrorReply =>
  new OperationFailure(errorTextOf(error), error.outcome, error.code === 'NOT_ALLOWED' ? 'notAllowed' : null)

/** Returns the reply for an expected failure, and throws any other error again. */
export function errorReplyOf(error: unknown): ErrorReply {
  if (error instanceof CommandError) return error.failure
  if (error instanceof QuorateError) return failureOf(error)
  throw error
}

export const unwantedRead: ErrorReply = new ErrorReply(
  'ERR ABORTED: the client closed its connection while the command waited; nothing was done',
)

export const internalError: ErrorReply = new ErrorReply('ERR internal error; see the node log for details')

/** Returns true if the node or the cluster failed the command, as opposed to an error that Redis would give too. */
export const isOutage = (reply: PortReply): boolean =>
  reply === internalError || (reply instanceof OperationFailure && reply.cause !== 'notAllowed')

/** Returns true for the failure of a write that may yet be applied. */
export const isIndeterminate = (reply: PortReply): boolean =>
  reply instanceof OperationFailure && reply.outcome !== 'not-done'

export const isAbortedWithoutEffect = (error: unknown): boolean =>
  error instanceof QuorateError && error.code === 'ABORTED' && error.outcome === 'not-done'

/** Rewords a failure for a command that goes on in steps, some of which may have taken effect. */
export const partialFailure = (failure: ErrorReply): ErrorReply =>
  new OperationFailure(
    failure instanceof OperationFailure
      ? failure.reason
      : failure.text.replace(`; ${suffixes['not-done']}`, ''),
    'partial',
    causeOf(failure),
  )

/**
 * The code is never CLUSTERDOWN, TRYAGAIN or another that invites a retry: go-redis would send the whole pipeline again, including the
 * writes that succeeded (docs/internals/redis-errors.md).
 */
function errorTextOf({ code, message, hint }: QuorateError): string {
  if (code === 'NOT_ALLOWED') return `NOPERM ${message}`
  if (code === 'ABORTED')
    return 'ERR ABORTED: this node stalled, or the client left, while the command waited'
  if (code === 'OVERLOADED' && hint !== undefined) return `ERR ${code}: ${message}; ${hint}`
  return `ERR ${code}: ${message}`
}

/** Errors repeat at most this much of an argument. */
export const SHOWN_BYTES = 128

export const shown = (word: Buffer | undefined): string => word?.toString('latin1', 0, SHOWN_BYTES) ?? ''
