import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Semaphore } from '../src/semaphore.ts'

const WEIGHT_MAX = 10
const tasks = fc.array(
  fc.record({ weight: fc.integer({ min: 1, max: 12 }), turns: fc.nat(5), fails: fc.boolean() }),
)

test('tasks start in order and stay within the maximum, and a heavier task runs alone', async () => {
  await fc.assert(
    fc.property(tasks, async (all) => {
      const semaphore = new Semaphore(WEIGHT_MAX)
      const started: { at: number; fits: boolean }[] = []
      let held = 0
      await Promise.allSettled(
        all.map(({ weight, turns, fails }, at) =>
          semaphore.run(async () => {
            started.push({ at, fits: held === 0 || held + weight <= WEIGHT_MAX })
            held += weight
            for (let turn = 0; turn < turns; turn += 1) await Promise.resolve()
            held -= weight
            if (fails) throw new Error('the task failed')
          }, weight),
        ),
      )
      expect(started).toEqual(all.map((_, at) => ({ at, fits: true })))
    }),
  )
})

test('the tasks that fit start at once, and a light task does not pass a heavy one', async () => {
  const semaphore = new Semaphore(WEIGHT_MAX)
  const started: number[] = []
  const runs = [4, 5, 30, 1].map((weight) =>
    semaphore.run(() => Promise.resolve(started.push(weight)), weight),
  )
  expect(started).toEqual([4, 5])
  await Promise.all(runs)
  expect(started).toEqual([4, 5, 30, 1])
})
