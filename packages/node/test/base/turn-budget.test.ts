// The budget of a node's turn ends with the turn's phases (docs/internals/node.md, "A turn's budget").
import { BudgetQueue, TURN_BUDGET_US } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { Turn } from '../../src/base/turn.ts'

function manualTurn() {
  const due: (() => void)[] = []
  const timers = { endOfTurn: (run: () => void) => void due.push(run), after: () => expect.unreachable() }
  const turn = new Turn(timers, (error) => expect.unreachable(error.message))
  const endTurn = (): void => {
    for (const run of due.splice(0)) run()
  }
  return { turn, queue: new BudgetQueue(turn.budget), due, endTurn }
}

it('work within the budget adds no turn of the event loop', () => {
  const { turn, queue, due, endTurn } = manualTurn()
  turn.at('propose', () => queue.tryTake(1))
  endTurn()
  expect([due.length, turn.budget.leftUs]).toEqual([0, TURN_BUDGET_US])
})

it("Raft's messages, apply and answers get their phases in each turn of a backlog", () => {
  const { turn, queue, endTurn } = manualTurn()
  const ran: string[] = []
  for (let count = 0; count < 3; count += 1) queue.run(TURN_BUDGET_US, () => ran.push('piece'))
  for (let count = 0; count < 2; count += 1) {
    for (const phase of ['peers', 'apply', 'clients'] as const) turn.at(phase, () => ran.push(phase))
    endTurn()
  }
  expect(ran.join(' ')).toBe('piece peers apply clients piece peers apply clients')
})

it("a Redis port's backlog goes on after its node has stopped", () => {
  const { turn, queue, endTurn } = manualTurn()
  for (let count = 0; count < 3; count += 1) queue.run(TURN_BUDGET_US, () => undefined)
  turn.stop()
  for (let count = 0; count < 3; count += 1) endTurn()
  expect(queue.count).toBe(0)
})
