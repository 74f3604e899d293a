// Builds a replica from the state recovered from disk.
import { Durability } from './durability.ts'
import { type RaftImage, replicaOf } from './image.ts'
import { violated } from './invariant.ts'
import { resolveLimits } from './limits.ts'
import { LogIndex } from './log-index.ts'
import { isSoleVoter } from './membership.ts'
import { newOutbox } from './outbox.ts'
import type { Raft, RaftOptions } from './raft.ts'
import { RaftReplica } from './raft-replica.ts'
import { type RaftState, resetElectionTimer } from './raft-state.ts'

/**
 * Creates a replica from the state recovered from disk. It produces no effects until its first step. Throws `InvariantViolation` if
 * `recovered` is inconsistent.
 */
export function createRaft(options: RaftOptions): Raft {
  return new RaftReplica(recoverReplica(options))
}

/**
 * Restores a replica from the result of `Raft.image`, ready for its next input. Throws `InvariantViolation` if the image is inconsistent.
 */
export function raftFromImage(image: RaftImage): Raft {
  return new RaftReplica(replicaOf(image))
}

function recoverReplica(options: RaftOptions): RaftState {
  const { self, recovered, startedAt, firstElection, draw } = options
  const { hardState, compacted, lastIndex } = recovered
  const limits = resolveLimits(options.limits)
  const log = new LogIndex(recovered)
  const commitIndex = Math.max(recovered.commitIndex, recovered.appliedIndex, compacted.index)
  if (commitIndex > lastIndex) {
    violated('LOST_ACKNOWLEDGED', `committed up to ${commitIndex}, the log ends at ${lastIndex}`)
  }
  // The node may have crashed after installing a snapshot but before persisting the snapshot's term. It sent nothing in that term, so it
  // can safely adopt the term with `votedFor` unset.
  const { currentTerm, votedFor } =
    compacted.term > hardState.currentTerm ? { currentTerm: compacted.term, votedFor: null } : hardState
  if (lastIndex > compacted.index && log.lastTerm > currentTerm) {
    violated('LOST_ACKNOWLEDGED', `an entry of term ${log.lastTerm}, recorded term ${currentTerm}`)
  }
  // A brand-new replica never answered a heartbeat, so no lease depends on it and it need not wait after startup.
  const isNew = hardState.currentTerm === 0 && lastIndex === 0
  const isFirstCandidate = firstElection?.candidate === self
  const now = firstElection?.at ?? startedAt
  const replica: RaftState = {
    self,
    limits,
    log,
    durability: new Durability(lastIndex, currentTerm),
    silentUntil: isNew ? -Infinity : startedAt + limits.electionTimeoutMsMax,
    retriesUntil: isFirstCandidate ? now + limits.electionTimeoutMsMax : -Infinity,
    currentTerm,
    votedFor,
    role: { name: 'follower', leader: null },
    commitIndex,
    appliedIndex: Math.max(recovered.appliedIndex, compacted.index),
    electionDeadline: now,
    leaderHeardAt: -Infinity,
    now,
    draw,
    out: newOutbox(),
  }
  // A sole voter has no other leader to wait for, so it campaigns at its first tick.
  if (!isSoleVoter(log.configuration, self) && !isFirstCandidate) resetElectionTimer(replica)
  return replica
}
