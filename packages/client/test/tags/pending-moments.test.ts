// An invalidation waits for the earlier tagged writes of its tags, at a cost that does not grow with their number.
import { createHook } from 'node:async_hooks'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { PendingMoments } from '../../src/tags/pending-moments.ts'

test('an invalidation waits for all earlier writes of its tags, and for no later one', async () => {
  const moments = new PendingMoments()
  const settle: (() => void)[] = []
  const add = (): void => moments.add('scope', ['a'], new Promise((_, reject) => settle.push(reject)))
  add()
  add()
  let hasEnded = false
  void moments.before('scope', ['a', 'b'])?.then(() => (hasEnded = true))
  add()
  const seen = []
  for (const at of [1, 0, 2]) {
    settle[at]?.()
    await setImmediate()
    seen.push({ hasEnded, isIdle: moments.before('scope', ['a']) === null })
  }
  expect(seen).toEqual([
    { hasEnded: false, isIdle: false },
    { hasEnded: true, isIdle: false },
    { hasEnded: true, isIdle: true },
  ])
})

test('twice as many writes and invalidations in turns create twice as many promises', () => {
  const promisesFor = (pairs: number): number => {
    const moments = new PendingMoments()
    let count = 0
    const hook = createHook({ init: () => void (count += 1) }).enable()
    for (let at = 0; at < pairs; at += 1) {
      moments.add('scope', ['a'], new Promise(() => undefined))
      void moments.before('scope', ['a'])
    }
    hook.disable()
    return count
  }
  expect(promisesFor(200) / promisesFor(100)).toBeCloseTo(2, 1)
})
