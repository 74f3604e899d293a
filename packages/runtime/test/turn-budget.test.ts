// All lanes of a node share one budget for each turn (docs/correctness.md, rule 20).
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { BudgetQueue, TURN_BUDGET_US, TurnBudget } from '../src/turn-budget.ts'

function manualBudget() {
  const due: (() => void)[] = []
  const budget = new TurnBudget({ endOfTurn: (run) => void due.push(run) })
  const endTurn = (): void => {
    for (const run of due.splice(0)) run()
  }
  return { budget, due, endTurn }
}

const LANES = 4
const piece = fc.record({ lane: fc.nat(LANES - 1), us: fc.integer({ min: 0, max: 2 * TURN_BUDGET_US }) })

it('a turn exceeds its budget only by its last piece, and each lane goes on in order within one round of turns', async () => {
  const property = fc.property(fc.array(fc.array(piece)), (arrivals) => {
    const { budget, endTurn } = manualBudget()
    const lanes = Array.from({ length: LANES }, () => ({
      queue: new BudgetQueue(budget),
      added: 0,
      begun: 0,
      waitedTurns: 0,
    }))
    let spentUs = 0
    for (let turn = 0; turn <= arrivals.length + arrivals.flat().length; turn += 1, spentUs = 0) {
      for (const { lane: at, us } of arrivals[turn] ?? []) {
        const lane = lanes[at]
        const number = lane.added++
        lane.queue.run(us, () => {
          expect(spentUs).toBeLessThan(TURN_BUDGET_US)
          expect(lane.begun++).toBe(number)
          lane.waitedTurns = 0
          spentUs += us
        })
      }
      endTurn()
      for (const lane of lanes.filter(({ queue }) => queue.count > 0)) {
        expect(spentUs).toBeGreaterThanOrEqual(TURN_BUDGET_US)
        expect((lane.waitedTurns += 1)).toBeLessThanOrEqual(LANES)
      }
    }
    expect(lanes.map(({ begun }) => begun)).toEqual(lanes.map(({ added }) => added))
  })
  await fc.assert(property)
})

it('work within the budget begins at once, and an idle budget schedules nothing', () => {
  const { budget, due, endTurn } = manualBudget()
  const queue = new BudgetQueue(budget)
  expect(due).toHaveLength(0)
  expect([queue.tryTake(TURN_BUDGET_US - 1), queue.tryTake(1), queue.tryTake(1)]).toEqual([true, true, false])
  expect(due).toHaveLength(1)
  endTurn()
  expect([due.length, budget.leftUs]).toEqual([0, TURN_BUDGET_US])
})

it('a client whose new work would fill every turn does not starve a lane that waits', () => {
  const { budget, endTurn } = manualBudget()
  const [greedy, other] = [new BudgetQueue(budget), new BudgetQueue(budget)]
  const begun: string[] = []
  for (let turn = 0; turn < 3; turn += 1) {
    greedy.run(TURN_BUDGET_US, () => begun.push('greedy'))
    if (turn === 0) other.run(1, () => begun.push('other'))
    endTurn()
  }
  expect(begun).toEqual(['greedy', 'other', 'greedy', 'greedy'])
})

it('a little work of one kind begins in the turn of its arrival, during a flood of another', () => {
  const { budget, endTurn } = manualBudget()
  const [flood, other] = [new BudgetQueue(budget), new BudgetQueue(budget)]
  for (let count = 0; count < 10; count += 1) flood.run(TURN_BUDGET_US, () => undefined)
  endTurn()
  endTurn()
  other.run(1, () => undefined)
  endTurn()
  expect([other.count, flood.count]).toEqual([0, 7])
})

it('work that begins beyond the budget is a broken invariant', () => {
  const { budget } = manualBudget()
  budget.spend(() => TURN_BUDGET_US)
  expect(() => budget.spend(() => 1)).toThrow('used up')
})

it('work that overtakes the lanes is bounded too, and cannot starve them', () => {
  const { budget, endTurn } = manualBudget()
  const queue = new BudgetQueue(budget)
  const turns = Array.from({ length: 3 }, () => {
    let overtaken = 0
    while (overtaken < 100 && budget.tryOvertake(TURN_BUDGET_US / 5)) overtaken += 1
    if (queue.count === 0) for (let count = 0; count < 5; count += 1) queue.run(TURN_BUDGET_US, () => {})
    endTurn()
    return [overtaken, queue.count]
  })
  expect(turns).toEqual([
    [5, 5],
    [5, 4],
    [5, 3],
  ])
})
