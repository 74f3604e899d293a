// Puts a replica together from what its disk held.
import { Durability } from './durability.ts'
import { type RaftImage, replicaOf } from './image.ts'
import { violated } from './invariant.ts'
import { resolveLimits } from './limits.ts'
import { LogIndex } from './log-index.ts'
import { isSoleVoter } from './membership.ts'
import { newOutbox } from './outbox.ts'
import type { Raft, RaftOptions } from './raft.ts'
import { RaftReplica } from './raft-replica.ts'
import { type Replica, resetElectionTimer } from './replica.ts'

/**
 * Creates a replica from what its disk held. The replica says nothing before its first step. Throws `InvariantViolation` if `recovered`
 * is impossible.
 */
export function createRaft(options: RaftOptions): Raft {
  return new RaftReplica(recoverReplica(options))
}

/**
 * Restores the replica that `Raft.image` saw, ready for the input that came next. Throws `InvariantViolation` if the image is impossible.
 */
export function raftFromImage(image: RaftImage): Raft {
  return new RaftReplica(replicaOf(image))
}

function recoverReplica(options: RaftOptions): Replica {
  const { self, recovered, startedAt, draw } = options
  const { hardState, compacted, lastIndex } = recovered
  const limits = resolveLimits(options.limits)
  const log = new LogIndex(recovered)
  const commitIndex = Math.max(recovered.commitIndex, recovered.appliedIndex, compacted.index)
  if (commitIndex > lastIndex) {
    violated('LOST_ACKNOWLEDGED', `committed up to ${commitIndex}, the log ends at ${lastIndex}`)
  }
  // A crash can come between the installation of a snapshot and the record of its term. Nothing was said in that term yet.
  const { currentTerm, votedFor } =
    compacted.term > hardState.currentTerm ? { currentTerm: compacted.term, votedFor: null } : hardState
  if (lastIndex > compacted.index && log.lastTerm > currentTerm) {
    violated('LOST_ACKNOWLEDGED', `an entry of term ${log.lastTerm}, recorded term ${currentTerm}`)
  }
  // A replica without a past has answered no heartbeat that it could have forgotten.
  const isNew = hardState.currentTerm === 0 && lastIndex === 0
  const replica: Replica = {
    self,
    limits,
    log,
    durability: new Durability(lastIndex, currentTerm),
    silentUntil: isNew ? -Infinity : startedAt + limits.electionTimeoutMsMax,
    currentTerm,
    votedFor,
    role: { name: 'follower', leader: null },
    commitIndex,
    appliedIndex: Math.max(recovered.appliedIndex, compacted.index),
    electionDeadline: startedAt,
    leaderHeardAt: -Infinity,
    now: startedAt,
    draw,
    out: newOutbox(),
  }
  // A sole voter has nobody to wait for: it campaigns at its first tick.
  if (!isSoleVoter(log.configuration, self)) resetElectionTimer(replica)
  return replica
}
