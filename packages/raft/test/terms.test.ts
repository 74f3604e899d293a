// Terms and votes (dissertation 3.3, 3.4, 3.6.1).
import { describe, expect, test } from 'vitest'
import type { Message } from '../src/index.ts'
import { configurationOf } from './support/test-cluster.ts'
import { SingleReplica, appendRequest, messages } from './support/single-replica.ts'

const replies: readonly Message[] = [
  { type: 'voteReply', term: 9, preVote: true, granted: false },
  { type: 'voteReply', term: 9, preVote: false, granted: false },
  { type: 'appendAccepted', term: 9, matchIndex: 0 },
  { type: 'appendRejected', term: 9, rejectedIndex: 0, hintIndex: 0, hintTerm: 0 },
  { type: 'termNotice', term: 9 },
]

const roles: Readonly<Record<string, (lone: SingleReplica) => void>> = {
  follower: () => undefined,
  preCandidate: (lone) => void lone.step({ type: 'tick' }),
  candidate: (lone) => {
    lone.step({ type: 'tick' })
    lone.receive(2, { type: 'voteReply', term: 2, preVote: true, granted: true })
  },
  leader: (lone) => void lone.lead(),
}

describe('A9: "if a message contains term T > currentTerm: set currentTerm = T, convert to follower" (3.3)', () => {
  for (const [role, become] of Object.entries(roles)) {
    test.each(replies)(
      `a ${role} that receives $type with a higher term adopts that term and becomes a follower`,
      (message) => {
        const lone = new SingleReplica({ term: 1 })
        become(lone)
        expect(lone.raft.role).toBe(role)
        const effects = lone.receive(2, message)
        expect([lone.raft.role, lone.raft.currentTerm]).toEqual(['follower', 9])
        expect(effects.persist?.hardState).toEqual({ currentTerm: 9, votedFor: null })
      },
    )

    test.each(replies)(`a ${role} ignores $type with an old term`, (message) => {
      const lone = new SingleReplica({ term: 5 })
      become(lone)
      const before = [lone.raft.role, lone.raft.currentTerm, lone.raft.leader]
      const effects = lone.receive(2, { ...message, term: 1 })
      expect([lone.raft.role, lone.raft.currentTerm, lone.raft.leader]).toEqual(before)
      expect([effects.persist, effects.status, ...messages(effects)]).toEqual([null, null])
    })
  }

  test('a granted pre-vote for a future term does not raise the current term', () => {
    const lone = new SingleReplica({ term: 1 })
    lone.receive(2, { type: 'voteReply', term: 9, preVote: true, granted: true })
    expect(lone.raft.currentTerm).toBe(1)
  })

  test("appends, heartbeats and vote requests with an old term are refused with the replica's current term", () => {
    const lone = new SingleReplica({ term: 5 })
    expect(messages(lone.append(4, [0, 0], [4]))).toEqual([{ type: 'termNotice', term: 5 }])
    expect(messages(lone.step({ type: 'heartbeat', from: 2, term: 4, commitIndex: 0 }))).toEqual([
      { type: 'termNotice', term: 5 },
    ])
    const request: Message = {
      type: 'voteRequest',
      term: 4,
      preVote: false,
      lastIndex: 9,
      lastTerm: 4,
      transfer: false,
    }
    expect(messages(lone.receive(2, request))).toEqual([
      { type: 'voteReply', term: 5, preVote: false, granted: false },
    ])
    expect(messages(lone.receive(2, { type: 'timeoutNow', term: 4 }))).toEqual([])
  })

  test('a replica adopts the higher term of a heartbeat, and the term becomes durable only when it is persisted', () => {
    const lone = new SingleReplica({ term: 1 })
    const effects = lone.step({ type: 'heartbeat', from: 2, term: 3, commitIndex: 0 })
    expect(effects.persist?.hardState).toEqual({ currentTerm: 3, votedFor: null })
    expect(effects.status).toEqual({ role: 'follower', currentTerm: 3, leader: 2 })
    expect(lone.raft.durableTerm).toBe(1)
    lone.persist(effects)
    expect(lone.raft.durableTerm).toBe(3)
  })
})

describe('votes', () => {
  const request = (term: number, lastIndex: number, lastTerm: number): Message => ({
    type: 'voteRequest',
    term,
    preVote: false,
    lastIndex,
    lastTerm,
    transfer: false,
  })

  test('"each server will vote for at most one candidate in a given term, first come first served" (3.4, A5)', () => {
    const lone = new SingleReplica({ term: 1 })
    expect(messages(lone.receive(2, request(2, 0, 0)))).toMatchObject([{ granted: true }])
    expect(messages(lone.receive(3, request(2, 0, 0)))).toMatchObject([{ granted: false }])
  })

  test('A1, A2: the term and the vote are persisted as one record before the reply is sent', () => {
    const lone = new SingleReplica({ term: 1 })
    const effects = lone.receive(2, request(2, 0, 0))
    expect(effects.persist).toMatchObject({ number: 1, hardState: { currentTerm: 2, votedFor: 2 } })
    expect(effects.send).toEqual([])
    expect(effects.sendAfterPersist).toMatchObject([{ to: 2, message: { granted: true, term: 2 } }])
  })

  test('A7: a candidate that asks again gets the vote again, without a second disk write', () => {
    const lone = new SingleReplica({ term: 1 })
    lone.receive(2, request(2, 0, 0))
    const again = lone.receive(2, request(2, 0, 0))
    expect(messages(again)).toMatchObject([{ granted: true }])
    expect(again.persist).toBe(null)
  })

  test('A1: after a restart, a replica votes only for the candidate that it already voted for in that term', () => {
    const lone = new SingleReplica({ term: 2, votedFor: 3 })
    expect(messages(lone.receive(2, request(2, 9, 2)))).toMatchObject([{ granted: false }])
    expect(messages(lone.receive(3, request(2, 9, 2)))).toMatchObject([{ granted: true }])
  })

  test('A3: a candidate that steps down within its term keeps its vote', () => {
    const lone = new SingleReplica({ term: 1 })
    lone.step({ type: 'tick' })
    lone.receive(2, { type: 'voteReply', term: 2, preVote: true, granted: true })
    expect(lone.raft.role).toBe('candidate')
    lone.step({ type: 'stepDown' })
    lone.now += 1_000
    expect(messages(lone.receive(3, request(2, 9, 2)))).toMatchObject([{ granted: false }])
  })

  test.each([
    [3, 3, true],
    [2, 3, false],
    [9, 2, false],
    [1, 4, true],
  ])(
    "A10: if the voter's last index/term is 3/3, the vote for a candidate with %i/%i is granted: %s (3.6.1)",
    (lastIndex, lastTerm, granted) => {
      const lone = new SingleReplica({ term: 5, terms: [1, 2, 3] })
      expect(messages(lone.receive(2, request(6, lastIndex, lastTerm)))).toMatchObject([{ granted }])
    },
  )

  test('A18: a candidate votes for no other replica in its term', () => {
    const lone = new SingleReplica({ term: 1 })
    lone.step({ type: 'tick' })
    lone.receive(2, { type: 'voteReply', term: 2, preVote: true, granted: true })
    expect(messages(lone.receive(3, request(2, 9, 9)))).toMatchObject([{ granted: false }])
  })

  test("a candidate's vote for itself counts only after it is durable", () => {
    const lone = new SingleReplica({ term: 1 })
    lone.step({ type: 'tick' })
    const requested = lone.receive(2, { type: 'voteReply', term: 2, preVote: true, granted: true })
    expect(requested.send).toEqual([])
    lone.receive(3, { type: 'voteReply', term: 2, preVote: false, granted: true })
    expect(lone.raft.role).toBe('candidate')
    lone.persist(requested)
    expect(lone.raft.role).toBe('leader')
  })

  test("the end of an earlier disk write does not make a candidate's vote for itself count", () => {
    const lone = new SingleReplica({ term: 1 })
    lone.append(1, [0, 0], [1])
    lone.now += 1_000
    lone.step({ type: 'tick' })
    lone.receive(2, { type: 'voteReply', term: 2, preVote: true, granted: true })
    lone.receive(3, { type: 'voteReply', term: 2, preVote: false, granted: true })
    lone.step({ type: 'persisted', number: 1 })
    expect(lone.raft.role).toBe('candidate')
    lone.step({ type: 'persisted', number: 2 })
    expect(lone.raft.role).toBe('leader')
  })

  test('A17: a replica does not campaign until it has applied every committed configuration', () => {
    const lone = new SingleReplica({ term: 1 })
    const configuration = { voters: [1, 2], outgoing: [], learners: [3], learnersNext: [] }
    lone.receive(2, {
      type: 'appendRequest',
      term: 1,
      previousIndex: 0,
      previousTerm: 0,
      entries: [{ index: 1, term: 1, bytes: 9, configuration }],
      commitIndex: 1,
    })
    lone.now += 1_000
    lone.step({ type: 'tick' })
    expect(lone.raft.role).toBe('follower')
    lone.receive(2, { type: 'timeoutNow', term: 1 })
    expect(lone.raft.role).toBe('follower')
    lone.step({ type: 'applied', index: 1 })
    lone.step({ type: 'tick' })
    expect(lone.raft.role).toBe('preCandidate')
  })

  test("a follower forgets a leader that is reported lost, but refuses votes until the leader's lease has ended", () => {
    const lone = new SingleReplica({ term: 1 })
    lone.step({ type: 'heartbeat', from: 2, term: 1, commitIndex: 0 })
    lone.step({ type: 'leaderLost', from: 2 })
    expect(lone.raft.leader).toBe(null)
    lone.now += 299
    expect(messages(lone.receive(3, request(2, 0, 0)))).toMatchObject([{ granted: false, term: 1 }])
    lone.now += 1
    expect(messages(lone.receive(3, request(2, 0, 0)))).toMatchObject([{ granted: true, term: 2 }])
  })

  test('after the leader is lost, the voters campaign one after another, starting when the lease has ended', () => {
    const waits = [1, 2, 4].map((self) => {
      const lone = new SingleReplica({ self, term: 1, configuration: configurationOf([1, 2, 3, 4]) })
      lone.step({ type: 'heartbeat', from: 3, term: 1, commitIndex: 0 })
      const lastContactAt = lone.now
      lone.now += 40
      lone.step({ type: 'leaderLost', from: 3 })
      for (; lone.raft.role === 'follower'; lone.now += 1) lone.step({ type: 'tick' })
      return lone.now - 1 - lastContactAt
    })
    // The shortest election timeout is over after 300 ms, the longest after 600.
    expect(waits).toEqual([325, 425, 525])
  })

  test('two leaders in one term cause a TWO_LEADERS violation', () => {
    const lone = new SingleReplica({ term: 1 })
    lone.step({ type: 'heartbeat', from: 2, term: 1, commitIndex: 0 })
    expect(() => lone.receive(3, appendRequest(1, [0, 0], []))).toThrow('TWO_LEADERS')
  })
})
