// Very many keys are asked for in parts, and each once.
import { expect, it } from 'vitest'
import { inBatches } from '../../src/keyspace/batches.ts'

it('inBatches starts a batch only after the previous batch has ended, and processes every item', async () => {
  const all = Array.from({ length: 70_000 }, (_, at) => at)
  let [underWay, most] = [0, 0]
  const results = await inBatches(all, async (some) => {
    underWay += some.length
    most = Math.max(most, underWay)
    await Promise.resolve()
    underWay -= some.length
    return some.map((one) => 2 * one)
  })
  expect(most).toBe(1_000)
  expect(results).toEqual(all.map((one) => 2 * one))
})
