// Chooses the exit code of a node, which tells its supervisor to start it again, or to leave it down until somebody has looked.
import { isError } from '@quorate/runtime'
import { type ExitCode, exitCodes } from '../exit-code.ts'

/** Errors with which every start would end the same way. */
const permanentErrors = new Set(['WRONG_IDS', 'NEWER_FORMAT', 'DAMAGED', 'LOG_ENDED', 'RESTORED', 'REMOVED'])

/** Errors of a machine that had too little of something, which may be over at the next start. */
const transientErrors = new Set(['NO_SPACE', 'ENOSPC', 'EDQUOT', 'EMFILE', 'ENFILE', 'ENOMEM'])

export function exitCodeForFailedStart(error: unknown): ExitCode {
  return permanentErrors.has(codeOf(error)) ? exitCodes.needsCare : exitCodes.failed
}

/**
 * Returns the exit code of a node that halted. It could not keep a promise, so somebody has to look at its data first, unless the
 * machine only ran short of something.
 */
export function exitCodeForHalt(error: unknown): ExitCode {
  for (let cause = error; isError(cause); { cause } = cause)
    if (transientErrors.has(codeOf(cause))) return exitCodes.failed
  return exitCodes.needsCare
}

function codeOf(error: unknown): string {
  return isError(error) && 'code' in error ? String(error.code) : ''
}
