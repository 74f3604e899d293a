// Decides how the server exits, which tells the service manager whether to restart the node or to wait for an operator.
import { isError } from '@quorate/runtime'
import { failureCode } from '@quorate/storage'
import type { QuorateError } from '@quorate/protocol'

/** The name of an exit code of the command line, or an error whose code decides it. */
export type ServerExit = 'done' | 'failed' | 'needsCare' | QuorateError

/** A start that the user's settings or permissions prevent. Nothing has been opened. */
export class SetupError extends Error {
  readonly hint: string | undefined
  constructor(message: string, hint?: string) {
    super(message)
    this.hint = hint
  }
}

/** Errors that would recur on every restart. */
const permanentErrors = new Set(['WRONG_IDS', 'NEWER_FORMAT', 'DAMAGED', 'LOG_ENDED', 'RESTORED', 'REMOVED'])

/** Resource exhaustion errors, which may have cleared by the next start. */
const transientErrors = new Set(['NO_SPACE', 'ENOSPC', 'EDQUOT', 'EMFILE', 'ENFILE', 'ENOMEM'])

export function exitAfterFailedStart(error: unknown): ServerExit {
  return permanentErrors.has(codeOf(error)) ? 'needsCare' : 'failed'
}

/**
 * Returns the exit of a halted node. The node could not keep its guarantees, so an operator must inspect its data before a restart,
 * unless the cause was resource exhaustion.
 */
export function exitAfterHalt(error: unknown): ServerExit {
  for (let cause = error; isError(cause); { cause } = cause)
    if (transientErrors.has(codeOf(cause)) || transientErrors.has(failureCode(cause) ?? '')) return 'failed'
  return 'needsCare'
}

export const isRemoval = (error: unknown): boolean => codeOf(error) === 'REMOVED'

/** The last line of a removed node. It is no error, because an operator has asked for the removal. */
export const REMOVAL_NOTICE =
  'the node has stopped, because it was removed from the cluster (REMOVED); to rejoin, start it with an empty data directory'

function codeOf(error: unknown): string {
  return isError(error) && 'code' in error ? String(error.code) : ''
}
