// The input of the engines: operations as time intervals, sorted by call time, and a state transition function.
import { type Interval, OPEN, type KeyHistory } from '../history/key-history.ts'
import type { ValueEffect } from '../history/model.ts'

export interface Problem {
  /** Sorted by call time. */
  readonly operations: readonly Interval[]
  readonly initial: number
  /** Returns the state after the operation with this index, or REFUSED. */
  step(state: number, index: number): number
  /** Returns a key such that operations with equal keys have the same step function. Called only for operations with an unknown outcome. */
  equivalenceKey(index: number): string
  /** The value that each operation requires, rejects and writes. Present only if every state is a value in 0..values-1. */
  readonly effects?: { readonly of: readonly ValueEffect[]; readonly values: number }
}

/** The result of an engine: a linearization (as operation indexes), proof that none exists, or no decision. */
export type Finding =
  | { readonly kind: 'order'; readonly order: Int32Array }
  | { readonly kind: 'illegal' }
  | { readonly kind: 'unknown'; readonly reason: string }

export function problemOf({ machine, operations }: KeyHistory): Problem {
  return {
    operations,
    initial: machine.initial,
    step: (state, index) => {
      const operation = operations[index]
      if (operation === undefined) throw new RangeError(`there is no operation ${index}`)
      return machine.step(state, operation)
    },
    equivalenceKey: (index) => {
      const operation = operations[index]
      if (operation === undefined) return ''
      const { kind, argument, extra, result, clock } = operation
      return `${kind} ${argument} ${extra} ${result} ${clock}`
    },
  }
}

export function isOpen(operation: Interval): boolean {
  return operation.return === OPEN
}
