// What a checker found: one sentence for people, and the operations that prove it.
import type { Operation } from '../workload/history.ts'

export interface Violation {
  readonly checker: string
  readonly message: string
  readonly operations: readonly Operation[]
  /** Those without whose answer the others could be explained, if the checker knows them. */
  readonly suspects?: readonly Operation[]
  /** The checker could not decide: nothing is shown to be wrong, nor to be right. */
  readonly isUndecided?: true
}

/** Returns the function with which a checker makes its violations. */
export function violationsOf(checker: string): (message: string, ...operations: Operation[]) => Violation {
  return (message, ...operations) => ({ checker, message, operations })
}

/** Formats an operation as one line of a message. */
export function describeOperation(operation: Operation): string {
  const { process, type, f, key, argument, seen, position, callMs, returnMs } = operation
  const at = position === null ? '-' : `${position.epoch}.${position.version}@${Math.round(position.t)}`
  const shown = seen === null ? '?' : `${String(seen.value)}#${seen.version ?? '-'}`
  const end = returnMs === null ? '...' : returnMs.toFixed(2)
  const source = operation.isFromMemory === true ? ' from memory' : ''
  return `${process} ${type} ${f} ${key} ${String(argument)} -> ${shown}${source} at ${at} [${callMs.toFixed(2)}, ${end}]`
}
