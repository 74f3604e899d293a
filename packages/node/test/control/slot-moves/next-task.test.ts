// What the leader of a move's target does next, where the order matters.
import { expect, it } from 'vitest'
import { type SlotMoveState, nextTask, SlotMoveProgress } from '../../../src/control/slot-moves/next-task.ts'

const MOVE = 20
const seal = { count: 0, low: 0, high: 0 }

/** A slot that was accepted; `slots` are those that are open in the record of the move. */
const accepted = (slots: readonly number[]): SlotMoveState => ({
  move: { id: MOVE, from: 1, to: 2, slots, back: false, maxPauseMs: 1_000 },
  slots: [7],
  ownerOf: () => ({ state: 'owned', move: 0, epoch: MOVE, lastMove: MOVE }),
  sealOf: () => seal,
  now: 0,
})

it("the source of a slot move keeps a slot's rows until the meta group has recorded the new owner", () => {
  expect(nextTask(accepted([7]), new SlotMoveProgress())).toEqual({ do: 'wait' })
  expect(nextTask(accepted([]), new SlotMoveProgress())).toEqual({ do: 'purge', slots: [7] })
})
