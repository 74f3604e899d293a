import { expect, test } from 'vitest'
import type { FaultContext } from '../../../src/shared/nemesis/fault.ts'
import { submitChange } from '../../../src/shared/nemesis/plan-changes.ts'

/** Gives an order that ends in these ways, one after the other, and returns how often it was given. */
async function given(...ends: readonly string[]): Promise<{ isTaken: boolean; times: number }> {
  let times = 0
  const change = async (): Promise<string> => {
    const end = ends[times++]
    if (end === undefined) throw new Error('the order was given once too often')
    return end
  }
  const context = { lab: { nowMs: () => 0, sleep: async () => {} }, operator: { change } }
  return { isTaken: await submitChange(context as unknown as FaultContext, {}), times }
}

test('a plan change with an unknown outcome is retried until it is accepted', async () => {
  expect(await given('done')).toEqual({ isTaken: true, times: 1 })
  expect(await given('unknown', 'done')).toEqual({ isTaken: true, times: 2 })
  // The refusal is about the second one, and the first may have been taken.
  expect(await given('unknown', 'not-done', 'done')).toEqual({ isTaken: true, times: 3 })
})

test('a plan change that is refused at the first attempt is not retried, and counts as not accepted', async () => {
  expect(await given('not-done')).toEqual({ isTaken: false, times: 1 })
})
