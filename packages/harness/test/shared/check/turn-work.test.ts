// The check of a turn's work must fail for work that ignores its budget (docs/correctness.md, rule 20).
import { TURN_BUDGET_US, TurnBudget } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { TurnWorkCheck } from '../../../src/shared/check/turn-work.ts'

/** Charges pieces of these sizes, in budgets, and ends a turn after each list. */
function failuresOf(...turns: number[][]): string[] {
  const failures: string[] = []
  const due: (() => void)[] = []
  const check = new TurnWorkCheck((message) => failures.push(message))
  const budget = new TurnBudget(check.timersFor({ endOfTurn: (run) => void due.push(run) }))
  check.watch('clients', budget)
  for (const pieces of turns) {
    for (const budgets of pieces) budget.charge(budgets * TURN_BUDGET_US)
    for (const run of due.splice(0)) run()
  }
  return failures
}

it('accepts three budgets in each turn, each of which ends with a piece of any size', () => {
  expect(failuresOf([0.9, 13, 13, 0.5, 13], [1, 1, 1])).toEqual([])
})

it('reports a piece that begins after three budgets', () => {
  expect(failuresOf(Array(7).fill(0.5))).toEqual([
    'work of clients began in a turn that had used up 3 budgets',
  ])
})
