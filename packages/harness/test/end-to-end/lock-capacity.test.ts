// Locks in a shard whose pinned entries are at their limit, with real clients and nodes in virtual time.
import type { Lock } from '@quorate/client'
import { expect, test } from 'vitest'
import { holding, queue, timeUntilEnd } from '../support/lock-world.ts'

async function fullShard() {
  const world = await holding({ maxBytes: 13 * 2 ** 20 })
  const { near, other } = world
  let entries = 0
  for (const bytes of [1_000_000, 100_000, 10_000, 1_000, 100, 1])
    for (let fits = true; fits; entries += 1)
      fits = await near.wait(
        other.cache.set(`p${entries}`, new Uint8Array(bytes), { evict: false, timeout: 50 }).then(
          () => true,
          () => false,
        ),
      )
  return world
}

test('when the space reserved for locks is full, `lock` fails, a hand-over still works, and `lead` waits', async () => {
  const { near, other, lock } = await fullShard()
  const taken: Lock[] = []
  const refusals = new Set<string>()
  for (let round = 0; round < 5; round += 1) {
    const requests = Array.from({ length: 100 }, (_, n) => other.cache.lock(`lock${round}:${n}`))
    for (const result of await near.wait(Promise.allSettled(requests)))
      if (result.status === 'fulfilled') taken.push(result.value)
      else refusals.add(`${result.reason.code}: ${result.reason.message}`)
  }
  expect(taken.length).toBeGreaterThan(13 * 35)
  expect([...refusals]).toEqual([
    expect.stringMatching(/^OVERLOADED: .* used up the space reserved for locks/),
  ])

  const wait = await queue(near, other)
  void lock.release()
  await timeUntilEnd(near, wait)
  expect(wait.error).toBeNull()

  const [stop, stopEarly] = [new AbortController(), new AbortController()]
  const events: string[] = []
  const work = (): void => {
    events.push('leads')
    stop.abort()
  }
  const leading = other.cache.lead('cron', work, { signal: stop.signal })
  void other.cache.lead('cron', work, { signal: stopEarly.signal }).then(() => events.push('stopped'))
  await near.pass(2_500)
  stopEarly.abort()
  await near.pass(10)
  expect(events).toEqual(['stopped'])
  void taken[0]?.release()
  await near.wait(leading)
  expect(events).toEqual(['stopped', 'leads'])
})
