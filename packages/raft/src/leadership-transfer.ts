// Implements leadership transfer (dissertation 3.10).
import type { ReplicaId } from './configuration.ts'
import { isVoter } from './membership.ts'
import { send } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'
import { sendAppends } from './replication.ts'
import type { LeaderState } from './role.ts'

/**
 * Starts a leadership transfer, replacing any transfer in progress. Proposals are refused until the target has taken over or an election
 * timeout has passed.
 */
export function beginTransfer(replica: RaftState, leader: LeaderState, to: ReplicaId): void {
  const progress = leader.progress.get(to)
  if (progress === undefined || !isVoter(replica.log.configuration, to)) return
  leader.transfer = { to, endsAt: replica.now + replica.limits.electionTimeoutMsMax, told: false }
  leader.transferBegan = true
  sendAppends(replica, to, progress)
  maybeSendTimeoutNow(replica, leader)
}

/**
 * Sends `timeoutNow` once the target has the whole log. With a shorter log it could not win, and its campaign would only disrupt the group.
 */
export function maybeSendTimeoutNow(replica: RaftState, leader: LeaderState): void {
  const { transfer } = leader
  if (transfer === null || transfer.told) return
  if (leader.progress.get(transfer.to)?.matchIndex !== replica.log.lastIndex) return
  transfer.told = true
  send(replica, transfer.to, { type: 'timeoutNow', term: replica.currentTerm })
}

export function abortTransferOnTimeout(replica: RaftState, leader: LeaderState): void {
  if (leader.transfer !== null && replica.now >= leader.transfer.endsAt) leader.transfer = null
}
