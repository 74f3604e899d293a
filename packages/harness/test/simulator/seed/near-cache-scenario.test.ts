// Faults of a client's host against a real near cache, judged by the checkers of every seed.
import { expect, it } from 'vitest'
import { judgeHistory } from '../../../src/shared/check/judge.ts'
import { NearCacheScenario, readWithSlowClock } from '../../../src/simulator/seed/near-cache-scenario.ts'

it("near-cache reads stay linearizable if the reader's clock runs four times too slowly", async () => {
  expect(await readWithSlowClock(1 / 4)).toEqual([])
})

it('as a control, a clock five times too slow gives a violation that ends with the old value from memory', async () => {
  const [violation, ...others] = await readWithSlowClock(1 / 5)
  expect(others).toEqual([])
  expect(violation?.checker).toBe('linearizability')
  expect(violation?.operations.length).toBeLessThanOrEqual(3)
  expect(violation?.operations).toContainEqual(expect.objectContaining({ f: 'set', argument: 'new' }))
  expect(violation?.operations.at(-1)).toMatchObject({ isFromMemory: true, seen: { value: 'old' } })
})

it.each([{ how: 'lease' }, { how: 'stale', maxAge: 200 }] as const)(
  'a $how read right after the machine has slept does not come from the near cache',
  async (read) => {
    const scene = await NearCacheScenario.start()
    await scene.warmCache('old')
    expect(await scene.run('reader', { f: 'get', ...read })).toMatchObject({ isFromMemory: true })
    const { clock } = scene.host.runtime
    const [sleep, monotonicMs] = [scene.host.sleep(), clock.monotonicMs()]
    await scene.run('writer', { f: 'set', argument: 'new' })
    await scene.world.pass(1_000)
    void sleep?.end()
    expect(clock.monotonicMs()).toBe(monotonicMs)
    expect((await scene.run('reader', { f: 'get', ...read })).seen?.value).toBe('new')
    expect(judgeHistory(scene.history)).toEqual([])
  },
)
