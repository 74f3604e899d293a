// The keys of one hit with tags share a reading of the clocks, and no other call may use that reading.
import { limits } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { NearCacheReader } from '../../src/dispatch/near-cache-reader.ts'

test("the state of a tag is judged by the time of its entry's hit, and never by that of an earlier call", () => {
  let now = 0
  const position = { epoch: 1, version: 1, t: 0 }
  const nearLease = { leaderTime: 0, ageAt: (at: number) => at }
  const cache = { find: () => ({ nearLease, answer: { position, result: { type: 'absent' } } }) }
  const runtime = {
    clock: { monotonicMs: () => now, wallMs: () => now },
    timers: { endOfTurn: () => undefined },
  }
  const reader = new NearCacheReader(cache as never, runtime as never, { isEmpty: true } as never)
  const hit = reader.lease('entry')?.answer.position
  now = limits.nearTrustMs
  expect([reader.lease('tag', hit), reader.lease('other tag', hit)]).not.toContain(null)
  expect(reader.lease('tag', { ...position })).toBeNull()
  expect(reader.lease('entry')).toBeNull()
})
