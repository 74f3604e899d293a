// Tells from a simulated node's error why the node has halted, or has refused to start.
import { ACCEPT_LOSS_FILE } from '@quorate/storage'

/**
 * Matches a node's error when it halts or refuses to start because its disk has failed or is full. Only injected faults cause these errors.
 */
export const diskHalt: RegExp = /injected EIO|EIO: the write was made to fail|no space for/
/**
 * Matches a node's error when its data directory is damaged or is an old copy. `REMOVED` occurs if the node was removed from the cluster
 * after the copy was taken.
 */
export const damageHalt: RegExp = /REMOVED|DAMAGED|NEWER_FORMAT|WRONG_IDS|damaged|checksum|old copy|corrupt/i

/** Matches the error of a node that starts only if an operator accepts the loss of missing files. */
export const missingDataHalt: RegExp = new RegExp(`create the empty file \\S+/${ACCEPT_LOSS_FILE} `)

/** Matches the error of a node that an operator has removed from the cluster. */
export const removalHalt: RegExp = /\[REMOVED\]/

/** Returns the error with its causes, each with its code and its stack. */
export function describeCauses(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const cause = error.cause === undefined ? '' : ` <- ${describeCauses(error.cause)}`
  return `${error.message}${codeOf(error)}${cause} ${error.stack ?? ''}`
}

export function summarizeCauses(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const cause = error.cause === undefined ? '' : ` <- ${summarizeCauses(error.cause)}`
  return `${error.message}${codeOf(error)}${cause}`
}

function codeOf(error: Error): string {
  return 'code' in error ? ` [${String(error.code)}]` : ''
}
