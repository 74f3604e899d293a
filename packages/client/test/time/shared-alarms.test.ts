// Calls that travel together share one alarm, and each still waits for its own time.
import { expect, test } from 'vitest'
import { WHEEL_STEP_MS } from '../../src/limits.ts'
import { createScripted, ending } from '../support/scripted.ts'

test('operations that are sent together each keep their own deadline', async () => {
  const { cluster, cache, events, commands } = await createScripted()
  const { time } = cluster
  cluster.script = () => 'silent'
  const begunAt = time.nowMs
  const timeouts = [900, 300, 601.5, 300]
  const ends = timeouts.map(async (timeout, index) => {
    const end = await ending(cache.set(`k${index}`, 1, { timeout }))
    return { end, tookMs: time.nowMs - begunAt }
  })
  const ended = await time.until(Promise.all(ends))
  expect(commands()[0]?.request).toMatchObject({ section: { commands: { length: timeouts.length } } })
  for (const [index, timeout] of timeouts.entries()) {
    expect(ended[index]?.end).toEqual({ code: 'TIMEOUT', outcome: 'unknown' })
    expect(ended[index]?.tookMs).toBeGreaterThanOrEqual(timeout)
    expect(ended[index]?.tookMs).toBeLessThanOrEqual(timeout + 2 * WHEEL_STEP_MS)
  }
  // The two longest calls outlast the silent connection, and are sent again on a new one.
  expect(events.map(({ attempts }) => attempts)).toEqual([1, 1, 2, 2])
  await time.until(cache.close())
})

test('an operation that is aborted before it is sent leaves no timer, and is not part of the next request', async () => {
  const { cluster, cache, commands } = await createScripted()
  const { time } = cluster
  const abort = new AbortController()
  const aborted = ending(cache.set('aborted', 1, { signal: abort.signal }))
  abort.abort()
  expect(await time.until(aborted)).toEqual({ code: 'ABORTED', outcome: 'not-done' })
  await time.run(1)
  expect(time.armed()).toBe(0)
  await time.until(cache.set('next', 1))
  expect(commands()).toHaveLength(1)
  expect(commands()[0]?.request).toMatchObject({ section: { commands: { length: 1 } } })
  await time.until(cache.close())
})
