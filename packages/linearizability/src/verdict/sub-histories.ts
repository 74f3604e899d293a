// Builds checkable histories from subsets of a key's operations, for minimising an illegal history.
import type { CheckBudget } from '../engines/budget.ts'
import { type Decision, decide, decideValues } from '../engines/decide.ts'
import { type Problem, problemOf } from '../engines/problem.ts'
import { asProblem, type ValueProblem, valueProblemOf } from '../engines/value-problem.ts'
import { OPEN, type Operation, type KeyHistory } from '../history/key-history.ts'
import { UNKNOWN, type ValueEffect } from '../history/model.ts'

export interface OperationRef {
  /** The operation's index in the key's history. */
  readonly index: number
  readonly loose: boolean
  readonly cut: boolean
}

const nothing: ValueEffect = { needs: UNKNOWN, rejects: UNKNOWN, leadsTo: UNKNOWN }

export class SubHistories {
  readonly keyHistory: KeyHistory

  constructor(keyHistory: KeyHistory) {
    this.keyHistory = keyHistory
  }

  all(): OperationRef[] {
    return this.keyHistory.operations.map((_, index) => ({ index, loose: false, cut: false }))
  }

  operation({ index }: OperationRef): Operation {
    const operation = this.keyHistory.operations[index]
    if (operation === undefined) throw new RangeError(`there is no operation ${index}`)
    return operation
  }

  /** Returns null if the model's state is more than a single value. */
  effect(ref: OperationRef): ValueEffect | null {
    const effect = this.keyHistory.machine.effectOf?.(this.operation(ref))
    if (effect === undefined) return null
    return ref.loose ? { ...nothing, leadsTo: effect.leadsTo } : effect
  }

  decide(refs: readonly OperationRef[], budget: CheckBudget): Decision {
    const values = this.#valueProblem(refs)
    return values === null ? decide(this.#subHistory(refs), budget) : decideValues(values, budget)
  }

  problem(refs: readonly OperationRef[]): Problem {
    const values = this.#valueProblem(refs)
    return values === null ? problemOf(this.#subHistory(refs)) : asProblem(values)
  }

  #subHistory(refs: readonly OperationRef[]): KeyHistory {
    const operations = refs.map((ref): Operation => {
      const operation = this.operation(ref)
      return ref.cut ? { ...operation, return: OPEN } : operation
    })
    return { machine: this.keyHistory.machine, operations }
  }

  #valueProblem(refs: readonly OperationRef[]): ValueProblem | null {
    const values = valueProblemOf(this.#subHistory(refs))
    if (values === null) return null
    const operations = values.operations.map((operation, at) =>
      refs[at]?.loose === true ? { ...operation, ...nothing, leadsTo: operation.leadsTo } : operation,
    )
    return { ...values, operations }
  }
}
