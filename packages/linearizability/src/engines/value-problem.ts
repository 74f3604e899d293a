// The linearizability problem for a register. The state is a single value, and each operation may require a value (`needs`), reject a value
// (`rejects`) or write a value (`leadsTo`).
import { OPEN, type KeyHistory } from '../history/key-history.ts'
import { REFUSED, UNKNOWN, type ValueEffect } from '../history/model.ts'
import { isOpen, type Problem } from './problem.ts'

export interface ValueOperation extends ValueEffect {
  /** The operation's index in the key's history. */
  readonly index: number
  readonly call: number
  readonly return: number
  /** The index of the operation that observed this operation's effect, if `return` was tightened to that observer's return. */
  readonly endedBy?: number
}

export interface ValueProblem {
  /** Sorted by call time. */
  readonly operations: readonly ValueOperation[]
  /** Values are numbered 0..values-1, and 0 is the initial value. */
  readonly values: number
}

/** Converts a key's history, renumbering its values from 0. Returns null if the model's state is more than a single value. */
export function valueProblemOf({ machine, operations }: KeyHistory): ValueProblem | null {
  const { effectOf } = machine
  if (effectOf === undefined) return null
  const numbers = new Map<number, number>([
    [UNKNOWN, UNKNOWN],
    [machine.initial, 0],
  ])
  const numberOf = (value: number) => {
    let number = numbers.get(value)
    if (number === undefined) {
      number = numbers.size - 1
      numbers.set(value, number)
    }
    return number
  }
  const own = operations.map((operation, index): ValueOperation => {
    const { needs, rejects, leadsTo } = effectOf(operation)
    return {
      index,
      call: operation.call,
      return: operation.return,
      needs: numberOf(needs),
      rejects: numberOf(rejects),
      leadsTo: numberOf(leadsTo),
    }
  })
  return { operations: own, values: numbers.size - 1 }
}

export function stepValue(state: number, { needs, rejects, leadsTo }: ValueEffect): number {
  if (needs !== UNKNOWN && needs !== state) return REFUSED
  if (rejects === state) return REFUSED
  return leadsTo === UNKNOWN ? state : leadsTo
}

export function asProblem({ operations, values }: ValueProblem): Problem {
  return {
    operations,
    initial: 0,
    step: (state, index) => {
      const operation = operations[index]
      return operation === undefined ? REFUSED : stepValue(state, operation)
    },
    equivalenceKey: (index) => {
      const operation = operations[index]
      return operation === undefined ? '' : `${operation.needs} ${operation.rejects} ${operation.leadsTo}`
    },
    effects: { of: operations, values },
  }
}

/** Returns the number of operations that write each value. */
export function countWriters({ operations, values }: ValueProblem): Int32Array {
  const writers = new Int32Array(values)
  for (const { leadsTo } of operations) if (leadsTo >= 0) writers[leadsTo] = (writers[leadsTo] ?? 0) + 1
  return writers
}

/** Returns the number of operations that require each value, including operations with an unknown outcome. */
export function countNeeding({ operations, values }: ValueProblem): Int32Array {
  const needing = new Int32Array(values)
  for (const { needs } of operations) if (needs >= 0) needing[needs] = (needing[needs] ?? 0) + 1
  return needing
}

/** Returns the latest end of an operation that rejects a value; -1 if there is none. */
export function lastRejection({ operations }: ValueProblem): number {
  let last = -1
  for (const operation of operations)
    if (operation.rejects >= 0) last = Math.max(last, isOpen(operation) ? OPEN : operation.return)
  return last
}
