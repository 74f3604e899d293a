// When a leader may renew a lock: after a read, and while the lock's slot has stayed (rule 30).
import type { LockOutcome } from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { LockTable, type LockTableDeps } from '../../../src/shard/locks/lock-table.ts'
import type { LockReply } from '../../../src/shard/locks/waiter.ts'
import type { ReadRequest } from '../../../src/base/requests.ts'

const KEY = Uint8Array.of(1)

/** Returns a table with one lock, and a renewal of that lock that waits for its read. */
function renewing() {
  const time = new VirtualTime()
  const owner = { state: 'owned', epoch: 1 }
  const reads: ReadRequest[] = []
  const deps = {
    host: { timers: time.timers, turn: { at: () => {} }, now: () => time.nowMs },
    shard: {
      replica: { raft: { currentTerm: 1 }, state: { slotOwner: () => owner } },
      relaxedRead: (read: ReadRequest) => reads.push(read),
    },
    names: new Set(),
    counts: { renewals: 0 },
  }
  const table = new LockTable(deps as unknown as LockTableDeps, 0)
  table.changed({ key: KEY, lock: { version: 7, claim: { id: '0'.repeat(32), ttl: 1_000, holder: '' } } })
  const outcomes: (LockOutcome | string)[] = []
  const hear = (outcome: LockOutcome | string): void => void outcomes.push(outcome)
  const reply = { answer: hear, refuse: hear } as unknown as LockReply
  table.renew([{ request: { type: 'renew', token: 7, number: 1, group: 1, key: KEY }, reply }], () => {})
  return { table, owner, outcomes, answerRead: () => reads[0]?.answers([]) }
}

test('a lock renewal is confirmed only after a read has proved that the node still leads', () => {
  const { outcomes, answerRead } = renewing()
  expect(outcomes).toEqual([])
  answerRead()
  expect(outcomes).toEqual([{ type: 'held', token: 7 }])
})

test("a lock renewal is refused as MOVED if its slot leaves during the renewal's read", () => {
  const { table, owner, outcomes, answerRead } = renewing()
  owner.state = 'gone'
  table.slotsChanged()
  answerRead()
  expect(outcomes).toEqual(['MOVED'])
})
