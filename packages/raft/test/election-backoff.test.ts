// Elections that produce no leader lengthen the election timeout, and nothing else.
import { expect, it } from 'vitest'
import { SingleReplica } from './support/single-replica.ts'

const timeoutOf = ({ raft, now }: SingleReplica): number => Math.min(raft.nextTickAt(), raft.silentAt) - now

function requestVote(replica: SingleReplica, term: number): void {
  replica.receive(2, {
    type: 'voteRequest',
    term,
    preVote: false,
    lastIndex: 1,
    lastTerm: 1,
    transfer: false,
  })
}

/** Lets the timeout pass, and grants the pre-vote that follows. */
function campaign(replica: SingleReplica): void {
  replica.now = Math.max(replica.now, replica.raft.nextTickAt())
  replica.step({ type: 'tick' })
  replica.receive(2, { type: 'voteReply', term: replica.raft.currentTerm + 1, preVote: true, granted: true })
}

it.each([
  ['candidate', campaign],
  ['voter', requestVote],
])('the timeout of a %s doubles from the third election without a leader, up to eight times', (_, elect) => {
  const replica = new SingleReplica({ term: 1, terms: [1] })
  const timeouts = [2, 3, 4, 5, 6, 7].map((term) => {
    elect(replica, term)
    return timeoutOf(replica)
  })
  expect(timeouts).toEqual([300, 300, 600, 1_200, 2_400, 2_400])
})

it('a follower has the usual timeout as soon as it hears from a leader', () => {
  const replica = new SingleReplica({ term: 1, terms: [1] })
  requestVote(replica, 9)
  replica.step({ type: 'heartbeat', from: 2, term: 9, commitIndex: 0 })
  expect(timeoutOf(replica)).toBe(300)
})

it('a leader that was elected after a backoff has a lease of the usual length', () => {
  const replica = new SingleReplica({ term: 8, terms: [1] })
  replica.lead()
  replica.accepted(2, 2)
  replica.step({ type: 'confirmed', from: 2, term: 9, round: 1, sentAt: replica.now })
  expect(replica.raft.leaseUntil(replica.now) - replica.now).toBe(75)
})
