import { VirtualTime } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { sharedEndOfTurn } from '../src/end-of-turn.ts'

function createTurns() {
  const scheduled: (() => void)[] = []
  const endOfTurn = sharedEndOfTurn({
    ...new VirtualTime().timers,
    endOfTurn: (run) => void scheduled.push(run),
  })
  const ran: string[] = []
  return { scheduled, endOfTurn, ran, endTurn: () => scheduled.shift()?.() }
}

test('the callbacks of one turn run together and in order, and a callback that they add waits for the next turn', () => {
  const { scheduled, endOfTurn, ran, endTurn } = createTurns()
  endOfTurn(() => {
    ran.push('first')
    endOfTurn(() => ran.push('added'))
  })
  endOfTurn(() => ran.push('second'))
  expect(scheduled).toHaveLength(1)
  endTurn()
  expect(ran).toEqual(['first', 'second'])
  endTurn()
  expect(ran).toEqual(['first', 'second', 'added'])
  expect(scheduled).toEqual([])
})

test('if a callback throws, the exception propagates and the remaining callbacks run in the next turn', () => {
  const { endOfTurn, ran, endTurn } = createTurns()
  endOfTurn(() => {
    throw new Error('broken')
  })
  endOfTurn(() => ran.push('later'))
  expect(endTurn).toThrow('broken')
  endTurn()
  expect(ran).toEqual(['later'])
})
