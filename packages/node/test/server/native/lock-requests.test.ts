// The handler of lock requests: rights, versions and the limit on waiters.
import type { LockAnswer, LockRequest } from '@quorate/protocol'
import { expect, test } from 'vitest'
import type { Caller } from '../../../src/access/caller.ts'
import { LockRequests, type LockRequestsDeps } from '../../../src/server/native/lock-requests.ts'
import { RequestBudget } from '../../../src/server/native/request-budget.ts'
import { type ArbiterTable, LockArbiter } from '../../../src/shard/locks/lock-arbiter.ts'
import type { LockTable } from '../../../src/shard/locks/lock-table.ts'
import { OverloadCounts } from '../../../src/base/overloads.ts'
import { Refusals } from '../../../src/server/native/refusals.ts'

const text = (value: string): Uint8Array => new TextEncoder().encode(value)
const writer = (prefix: string): Caller => ({
  name: 'app',
  rights: new Set(['write']),
  signingKey: null,
  prefixes: [text(prefix)],
})
const about = { group: 1, key: text('jobs/a') }

const acquire = (number: number): LockRequest => ({
  ...about,
  number,
  type: 'acquire',
  id: String(number).padStart(32, '0'),
  ttl: 1_000,
  holder: '',
  place: number,
  waits: true,
})

/** Returns a handler that allows two waiters, for a lock whose reads never end. */
function openHandler(): {
  handler: LockRequests
  keeper: LockArbiter
  answers: LockAnswer[]
} {
  const keeper = new LockArbiter(
    { advanceSoon: () => {}, read: () => {} } as unknown as ArbiterTable,
    about.key,
    1,
    0,
  )
  const table: Pick<LockTable, 'handle'> = {
    handle: (request, reply) => (request.type === 'acquire' ? keeper.acquire(request, reply) : undefined),
  }
  const deps = {
    service: { leaderHint: () => null, shard: () => ({ locks: { table } }) },
    turn: { at: (_: string, work: () => void) => work() },
    waiterBudget: new RequestBudget({ requests: 2, bytes: 100_000 }),
  } as unknown as LockRequestsDeps
  const answers: LockAnswer[] = []
  const budget = new RequestBudget({ requests: 9, bytes: 100_000 })
  const handler = new LockRequests(
    { send: (frame) => void (frame.type === 'locks' && answers.push(...frame.answers)) },
    budget,
    new Refusals(new OverloadCounts()),
    deps,
  )
  return { handler, keeper, answers }
}

test('every lock request needs the right to write the key, and a waiter that loses the right leaves the queue', () => {
  const { handler, keeper, answers } = openHandler()
  const renew: LockRequest = { ...about, number: 2, type: 'renew', token: 5 }
  const release: LockRequest = { ...about, number: 3, type: 'release', id: 'ab'.repeat(16) }
  expect(handler.receive([acquire(1), renew, release], writer('other/'))).toBe(false)
  expect(handler.receive([acquire(4)], { ...writer('jobs/'), rights: new Set(['read']) })).toBe(false)
  expect(handler.receive([acquire(5)], writer('jobs/'))).toBe(true)
  expect(keeper.waiters).toBe(1)
  handler.checkAccess(writer('other/'))
  expect(keeper.waiters).toBe(0)
  expect(answers).toMatchObject(
    [1, 2, 3, 4, 5].map((number) => ({ number, type: 'failed', code: 'NOT_ALLOWED' })),
  )
})

test('lock waiters are limited, a repeated request counts once, and closing a connection removes its waiters', () => {
  const { handler, keeper, answers } = openHandler()
  handler.receive([acquire(1), acquire(2), { ...acquire(2), number: 3 }, acquire(4)], writer('jobs/'))
  expect([keeper.waiters, answers]).toMatchObject([
    2,
    [
      {
        number: 4,
        type: 'failed',
        code: 'OVERLOADED',
        message: expect.stringContaining('(lock_limit)') as string,
      },
    ],
  ])
  handler.closed()
  expect(keeper.waiters).toBe(0)
})
