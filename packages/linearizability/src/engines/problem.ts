// What the engines work on: operations as intervals, in the order of their calls, and a step from state to state.
import { type Interval, OPEN, type KeyHistory } from '../history/key-history.ts'
import type { ValueEffect } from '../models/model.ts'

export interface Problem {
  /** Sorted by call. */
  readonly operations: readonly Interval[]
  readonly initial: number
  /** Returns the state after the operation with this index, or REFUSED. */
  step(state: number, index: number): number
  /** Returns a text. Two operations with equal texts have the same step function. Called for open operations only. */
  equivalenceKey(index: number): string
  /** Present if every state is a value 0..values-1: what each operation needs, rejects and leads to. */
  readonly effects?: { readonly of: readonly ValueEffect[]; readonly values: number }
}

/** An order that explains the history, as indexes of the operations; a proof that there is none; or neither. */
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
