// A problem found by a checker: a human-readable message, and the operations that prove it.
import type { Operation } from '../history/history.ts'

export interface Violation {
  readonly checker: string
  readonly message: string
  readonly operations: readonly Operation[]
  /** The likely culprits, if the checker can identify them: the history would be valid without the answers of these operations. */
  readonly suspects?: readonly Operation[]
  /** Set if the checker could prove the history neither valid nor invalid. */
  readonly isUndecided?: true
  /** Set if no order of the operations explains their answers. */
  readonly refutesLinearizability?: true
}

/** Returns a function that creates violations for the named checker. */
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

export interface Finding {
  /** The checker or threshold that produced the finding. */
  readonly by: string
  readonly message: string
  /** The operations that demonstrate the finding, as human-readable lines. */
  readonly operations: readonly string[]
  /** The same operations as data, with timestamps as in the history. Absent if there are none. */
  readonly evidence?: readonly Evidence[]
  /** As in `Violation`. */
  readonly refutesLinearizability?: true
}

export type Evidence = Operation & {
  /** The other operations would be legal without this operation's response. */
  readonly isSuspect?: true
}
