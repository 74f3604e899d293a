// Wrong clocks, pauses and late answers do not leave a program with a lock that another has (rule 30).
import { expect, test } from 'vitest'
import { holdWithSlowClock } from '../../src/simulator/seed/lock-scenario.ts'
import { faultFreeWorld, holding, NAME, programIn, queue, timeUntilEnd, TTL } from '../support/lock-world.ts'

/** Less than any frame takes. */
const INSTANT_MS = 0.01

test("locks stay exclusive if a holder's clock runs four times too slowly", async () => {
  expect(await holdWithSlowClock(1 / 4)).toEqual([])
})

test('as a control, the checker finds two lock holders if the clock runs five times too slowly', async () => {
  expect((await holdWithSlowClock(1 / 5)).map(({ message }) => message)).toEqual([
    expect.stringContaining('had received no abort event'),
    expect.stringContaining('was not aborted'),
  ])
})

test('a lock holder times its lease from the renewal request, not from a delayed answer', async () => {
  const { near, holder, lock } = await holding()
  // The first renewal has just left.
  await near.pass(TTL / 12 + INSTANT_MS)
  holder.process.pause()
  await near.pass(TTL / 4 - 10)
  holder.process.resume()
  await near.pass(INSTANT_MS)
  holder.process.pause()
  expect(lock.signal.aborted).toBe(false)
  await near.pass(10)
  expect(lock.signal.aborted).toBe(true)
  holder.process.resume()
  await near.wait(lock.release())
})

test('a jump of the log clock does not expire a lock', async () => {
  const { near, other, lock } = await holding({})
  const wait = await queue(near, other)
  for (const { process } of near.cluster.machines) process.skew({ rate: 1, wallOffsetMs: 3_600_000 })
  await near.pass(1_000)
  await near.wait(other.cache.set('tick', 1))
  await near.pass(1_000)
  expect([lock.signal.aborted, wait.lock]).toEqual([false, null])
})

test('a client that learns of its lock grant after the grant has expired queues again', async () => {
  const near = await faultFreeWorld()
  const [late, other] = [await programIn(near), await programIn(near)]
  await near.wait(late.cache.lock(NAME, () => {}))
  const taken = late.cache.lock(NAME, { ttl: 1_000 }, ({ token }) => token)
  await near.pass(INSTANT_MS)
  late.process.pause()
  await near.pass(100)
  const wait = await queue(near, other)
  expect(await timeUntilEnd(near, wait)).toBeGreaterThan(500)
  late.process.resume()
  await near.pass(100)
  await near.wait(wait.lock?.release() ?? Promise.resolve())
  expect(await near.wait(taken)).toBe((wait.lock?.token ?? 0) + 1)
})

test('work under two nested locks sees right after a sleep that the outer lock is lost', async () => {
  const { near, holder, lock } = await holding()
  const seen = holder.cache.lock('inner', { ttl: 10 * TTL, signal: lock.signal }, ({ signal }) => {
    holder.process.skew({ rate: 1, wallOffsetMs: TTL })
    return signal.aborted
  })
  expect(await near.wait(seen)).toBe(true)
  await near.wait(lock.release())
})
