// The checker of locks, on small histories.
import { expect, it } from 'vitest'
import { checkLocks, type LockEventData } from '../../../src/shared/check/locks.ts'

const began = (hold: string, token: number): LockEventData => ({ type: 'began', hold, token })
const trusts = (hold: string): LockEventData => ({ type: 'checked', hold, isAborted: false })
const knows = (hold: string): LockEventData => ({ type: 'checked', hold, isAborted: true })
const abortMissed = (hold: string): LockEventData => ({ type: 'abort-missed', hold })
const left = (hold: string): LockEventData => ({ type: 'left', hold })
const saw = (version: number, since: number): LockEventData => ({ type: 'saw', version, since })
const stored = (token: number, version: number): LockEventData => ({ type: 'stored', token, version })
const accepted = (hold: string): LockEventData => ({ type: 'offered', hold, isAccepted: true })
const refused = (hold: string): LockEventData => ({ type: 'offered', hold, isAccepted: false })

const judged = (facts: readonly LockEventData[]): string[] =>
  checkLocks(facts.map((fact, atMs) => ({ ...fact, lock: 'job', atMs }))).map(({ message }) => message)

it.each<[string, LockEventData[]]>([
  [
    'a holder releases the lock before the next holder begins',
    [began('a', 1), trusts('a'), left('a'), began('b', 3), trusts('b')],
  ],
  [
    'a holder knows of its loss when the next holder begins',
    [began('a', 1), trusts('a'), began('b', 3), knows('a')],
  ],
  ['a late grant is aborted from the start', [began('b', 3), began('a', 1), knows('a'), trusts('b')]],
  [
    'a late grant with an older token follows a newer holder',
    [began('b', 3), began('a', 1), abortMissed('b')],
  ],
  [
    'an old holder writes to an external resource until the new holder does',
    [began('a', 1), began('b', 3), accepted('a'), accepted('b'), refused('a'), knows('a')],
  ],
  ['the answer to a checked write comes late', [began('a', 1), began('b', 4), stored(4, 5), stored(1, 2)]],
  ['a read that was called before a hold shows no entry', [began('a', 1), saw(0, 0), trusts('a')]],
  ['a read shows the token', [began('a', 1), saw(1, 1), trusts('a')]],
])('the lock checker accepts a history in which %s', (_, facts) => {
  expect(judged(facts)).toEqual([])
})

it.each<[string, LockEventData[], string]>([
  [
    'two clients hold the lock at once',
    [began('a', 1), began('b', 3), trusts('a')],
    'job: the signal of a (token 1, since 0.00 ms) was not aborted at 2.00 ms, after b (token 3, since 1.00 ms) began',
  ],
  ['a fencing token decreases', [began('a', 3), left('a'), began('b', 1), trusts('b')], 'after a (token 3'],
  ['a fencing token is issued twice', [began('a', 1), left('a'), began('b', 1)], 'has the same token as a'],
  [
    'an aborted signal becomes unaborted',
    [began('a', 1), knows('a'), trusts('a')],
    'went from aborted back to not aborted',
  ],
  [
    'a signal aborts only when it is inspected',
    [began('a', 1), began('b', 3), abortMissed('a'), knows('a')],
    'no abort event',
  ],
  ['the entry is gone too early', [began('a', 1), saw(0, 1), trusts('a')], 'seen with version 0'],
  ['a renewal changes the version', [began('a', 1), saw(2, 1), trusts('a')], 'seen with version 2'],
  [
    'an external resource refuses the current holder',
    [began('a', 1), refused('a'), trusts('a')],
    'its token was refused',
  ],
  [
    'an external resource accepts an earlier holder after a later holder',
    [began('a', 3), began('b', 1), accepted('b'), accepted('a')],
    'accepted after a write of b',
  ],
  [
    'a check passes after the next holder began',
    [began('a', 1), began('b', 3), stored(1, 4)],
    'the current token was 3',
  ],
  [
    'a check passes after a write with a newer token',
    [stored(3, 4), stored(1, 5)],
    'the current token was 3',
  ],
  ['a write has a version below its token', [began('a', 5), stored(5, 2)], 'got version 2'],
])('the lock checker rejects a history in which %s', (_, facts, message) => {
  expect(judged(facts)).toEqual([expect.stringContaining(message)])
})

it('the lock checker treats locks with different names independently', () => {
  const facts = [began('a', 1), began('b', 3), trusts('a')]
  expect(
    checkLocks(facts.map((fact, atMs) => ({ ...fact, lock: atMs === 1 ? 'other' : 'job', atMs }))),
  ).toEqual([])
})
