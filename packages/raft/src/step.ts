// Dispatches each input to the module that implements the relevant section of the dissertation. The term rules (3.3) are applied centrally
// in this file, for all messages.
import { handleAppendEntries } from './append.ts'
import { handleAppendAccepted, handleAppendRejected } from './append-reply.ts'
import { checkQuorum } from './check-quorum.ts'
import { advanceCommitIndex } from './commit.ts'
import { proposeConfiguration } from './configuration-change.ts'
import type { ReplicaId } from './configuration.ts'
import type { DropReason } from './effects.ts'
import { handleVoteReply, campaignForTransfer, campaignWhenDue, countOwnVoteWhenDurable } from './election.ts'
import type { Input } from './input.ts'
import { violated } from './invariant.ts'
import { beginTransfer, abortTransferOnTimeout } from './leadership-transfer.ts'
import type { Message } from './message.ts'
import { appendAsLeader } from './leader-append.ts'
import { handleConfirmation, handleReadIndex } from './read-index.ts'
import { staggerElection, becomeFollower, followLeader, send, setCommitIndex } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'
import { appendUnavailable, retryAppends, snapshotFailed, snapshotSent } from './replication.ts'
import { compact, snapshotInstalled } from './snapshot.ts'
import { handleVoteRequest } from './voting.ts'
import { added } from './outbox.ts'
import type { RaftLimits } from './limits.ts'
import type { LeaderState } from './role.ts'

type InputOf<Type extends Input['type']> = Extract<Input, { readonly type: Type }>

export function handleInput(replica: RaftState, input: Input): void {
  switch (input.type) {
    case 'tick':
      return tick(replica)
    case 'message':
      return receive(replica, input.from, input.message)
    case 'heartbeat':
      return heartbeat(replica, input)
    case 'leaderLost':
      return leaderLost(replica, input.from)
    case 'propose':
    case 'proposeConfiguration':
      replica.out.dropped = propose(replica, input)
      return
    case 'stepDown':
      if (replica.role.name !== 'follower') becomeFollower(replica, replica.currentTerm, null)
      return
    case 'persisted':
      return persisted(replica, input.number)
    case 'applied':
      return applied(replica, input.index)
    case 'compacted':
      return compact(replica, input.index)
    case 'snapshotInstalled':
      return snapshotInstalled(replica, input)
    case 'confirmed':
    case 'read':
    case 'transferLeadership':
    case 'unavailable':
    case 'snapshotSent':
    case 'snapshotFailed':
      return handleLeaderInput(replica, input)
  }
}

type LeaderInput = InputOf<
  'confirmed' | 'read' | 'transferLeadership' | 'unavailable' | 'snapshotSent' | 'snapshotFailed'
>

/** Handles the inputs that only a leader can act on. On any other replica they are stale, and are dropped. */
function handleLeaderInput(replica: RaftState, input: LeaderInput): void {
  const { role } = replica
  if (role.name !== 'leader') {
    if (input.type === 'read') replica.out.readsDropped = added(replica.out.readsDropped, input.tag)
    return
  }
  switch (input.type) {
    case 'confirmed':
      if (input.term === replica.currentTerm) {
        handleConfirmation(replica, role, input.from, input.round, input.sentAt)
      }
      return
    case 'read':
      return handleReadIndex(replica, role, input.tag, input.round)
    case 'transferLeadership':
      return beginTransfer(replica, role, input.to)
    case 'unavailable':
      return appendUnavailable(replica, role, input.peer)
    case 'snapshotSent':
      return snapshotSent(replica, role, input.peer, input.index)
    case 'snapshotFailed':
      return snapshotFailed(replica, role, input.peer)
  }
}

function tick(replica: RaftState): void {
  const { role } = replica
  if (role.name !== 'leader') {
    campaignWhenDue(replica)
  } else if (checkQuorum(replica, role)) {
    abortTransferOnTimeout(replica, role)
    retryAppends(replica, role)
  }
}

/** "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower" (Figure 3.1). */
function receive(replica: RaftState, from: ReplicaId, message: Message): void {
  if (message.type === 'voteRequest') {
    handleVoteRequest(replica, from, message)
    return
  }
  if (message.term > replica.currentTerm && !isGrantedPreVote(message)) {
    becomeFollower(replica, message.term, null)
  }
  switch (message.type) {
    case 'appendRequest':
      if (message.term < replica.currentTerm) {
        send(replica, from, { type: 'termNotice', term: replica.currentTerm })
        return
      }
      followLeader(replica, from)
      return handleAppendEntries(replica, from, message)
    case 'voteReply':
      return handleVoteReply(replica, from, message)
    case 'appendAccepted':
    case 'appendRejected':
      return handleAppendReply(replica, from, message)
    case 'timeoutNow':
      if (message.term === replica.currentTerm) campaignForTransfer(replica)
      return
    case 'termNotice':
      // Nothing to do: a higher term was already adopted above.
      return
  }
}

/** Returns true for a granted pre-vote. Its term must not be adopted, because no election has started in that term yet (9.6). */
function isGrantedPreVote(message: Message): boolean {
  return message.type === 'voteReply' && message.preVote && message.granted
}

function handleAppendReply(
  replica: RaftState,
  from: ReplicaId,
  message: Extract<Message, { readonly type: 'appendAccepted' | 'appendRejected' }>,
): void {
  const { role } = replica
  if (role.name !== 'leader' || message.term !== replica.currentTerm) return
  if (message.type === 'appendAccepted') handleAppendAccepted(replica, role, from, message)
  else handleAppendRejected(replica, role, from, message)
}

function heartbeat(replica: RaftState, { from, term, commitIndex }: InputOf<'heartbeat'>): void {
  if (term < replica.currentTerm) {
    send(replica, from, { type: 'termNotice', term: replica.currentTerm })
    return
  }
  if (term > replica.currentTerm) becomeFollower(replica, term, null)
  followLeader(replica, from)
  // The leader caps the commit index at the last entry that this replica acknowledged in this term, so a shorter log means data loss.
  if (commitIndex > replica.log.lastIndex) {
    violated(
      'LOST_ACKNOWLEDGED',
      `leader ${from} knows ${commitIndex} as held here, the log ends at ${replica.log.lastIndex}`,
    )
  }
  if (commitIndex > replica.commitIndex) setCommitIndex(replica, commitIndex)
}

/** Forgets the current leader. The replica still honours that leader's lease, through `leaderHeardAt`. */
function leaderLost(replica: RaftState, from: ReplicaId): void {
  const { role } = replica
  if (role.name !== 'follower' || role.leader !== from) return
  role.leader = null
  staggerElection(replica, from)
}

/** When nothing is uncommitted, a proposal is accepted regardless of its size. */
export const hasCapacityFor = (
  { uncommittedBytes }: Pick<LeaderState, 'uncommittedBytes'>,
  limits: RaftLimits,
  bytes: number,
): boolean => uncommittedBytes === 0 || uncommittedBytes + bytes <= limits.uncommittedBytes

function propose(replica: RaftState, input: InputOf<'propose' | 'proposeConfiguration'>): DropReason | null {
  const { role, limits } = replica
  if (role.name !== 'leader') return 'notLeader'
  if (role.transfer !== null) return 'transferring'
  if (input.type === 'proposeConfiguration') {
    return proposeConfiguration(replica, role, input.voters, input.learners)
  }
  const { bytes } = input
  if (!Number.isSafeInteger(bytes) || bytes < 0) violated('HOST', `a proposal of ${bytes} bytes`)
  if (!hasCapacityFor(role, limits, bytes)) return 'uncommittedFull'
  appendAsLeader(replica, role, bytes)
  return null
}

function persisted(replica: RaftState, number: number): void {
  replica.durability.end(number, replica.log.lastIndex)
  const { role } = replica
  if (role.name === 'candidate') countOwnVoteWhenDurable(replica, role)
  else if (role.name === 'leader') advanceCommitIndex(replica, role)
}

function applied(replica: RaftState, index: number): void {
  if (index > replica.commitIndex) {
    violated('HOST', `applied ${index}, committed ${replica.commitIndex}`)
  }
  replica.appliedIndex = Math.max(replica.appliedIndex, index)
}
