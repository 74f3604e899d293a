// Finds leaders whose entries do not commit although a quorum answers their heartbeats. This can happen when the network fails in only one
// direction.
//
// An entry that travels in fragments extends the timeouts by its time at 4 MiB/s, which is at most 14 s.
//
// If a quorum answers but the oldest uncommitted entry stays the same for three election timeouts (1.8 s), the leader asks another voter to
// lead.
import { limits } from '@quorate/protocol'
import { isQuorum, type Raft } from '@quorate/raft'
import { fixed } from '../../base/settings.ts'
import type { NodeReplica } from '../../replication/group/host.ts'

/** A leader that is stuck for this long steps down. This is one election timeout after its attempt to transfer leadership. */
const STEP_DOWN_MS = 2_400
const TRANSFER_AFTER_TIMEOUTS = fixed.progressTransferMs / limits.electionTimeoutMsMax

export type ProgressVerdict = 'wait' | 'transfer' | 'stepDown'

/**
 * Chooses a leader's action from how long its oldest uncommitted entry has been stuck. A leader without a quorum steps down before these
 * timeouts are reached.
 */
export function classifyCommitStall(stuckMs: number, transferred: boolean): ProgressVerdict {
  if (stuckMs >= STEP_DOWN_MS) return 'stepDown'
  return stuckMs >= fixed.progressTransferMs && !transferred ? 'transfer' : 'wait'
}

interface CommitStall {
  readonly term: number
  readonly commitIndex: number
  since: number
  transferred: boolean
  /** The largest `largeAppendMs` during this stall. It is not summed, or resending an entry would hide a stuck leader for ever. */
  largeAppendMs: number
  /** Each voter's match index halfway through `progressTransferMs`, or null until then. */
  matchIndexesAtHalfTime: ReadonlyMap<number, number> | null
}

/** Checks every leader with uncommitted entries on each tick. */
export class CommitWatchdog {
  readonly #stuck = new Map<number, CommitStall>()

  /**
   * `isReceivingSnapshot` returns whether a voter is storing a snapshot from this leader. `graceMs` extends each election timeout, and
   * `largeAppendMs` the whole wait.
   */
  check(
    { group, raft, largeAppendMs }: Pick<NodeReplica, 'group' | 'raft' | 'largeAppendMs'>,
    now: number,
    isReceivingSnapshot: (voter: number) => boolean,
    graceMs: number,
  ): ProgressVerdict {
    const { role, commitIndex, lastIndex, currentTerm: term } = raft
    if (role !== 'leader' || commitIndex === lastIndex || !hasOtherVoters(raft)) {
      this.#stuck.delete(group)
      return 'wait'
    }
    const known = this.#stuck.get(group)
    if (known === undefined || known.commitIndex !== commitIndex || known.term !== term) {
      this.#stuck.set(group, {
        term,
        commitIndex,
        since: now,
        transferred: false,
        largeAppendMs,
        matchIndexesAtHalfTime: null,
      })
      return 'wait'
    }
    known.largeAppendMs = Math.max(known.largeAppendMs, largeAppendMs)
    const stuckMs = now - known.since - known.largeAppendMs - TRANSFER_AFTER_TIMEOUTS * graceMs
    if (2 * stuckMs >= fixed.progressTransferMs) known.matchIndexesAtHalfTime ??= matchIndexesOf(raft)
    const verdict = classifyCommitStall(stuckMs, known.transferred)
    if (verdict === 'wait') return verdict
    if (isQuorumCatchingUp(raft, known.matchIndexesAtHalfTime, isReceivingSnapshot)) {
      known.since = now
      known.matchIndexesAtHalfTime = null
      return 'wait'
    }
    if (verdict === 'transfer') known.transferred = true
    return verdict
  }
}

function matchIndexesOf(raft: Raft): Map<number, number> {
  const { voters, outgoing } = raft.configuration
  return new Map([...voters, ...outgoing].map((voter) => [voter, raft.matchIndexOf(voter) ?? 0]))
}

/**
 * Returns true if the up-to-date voters and those still catching up form a quorum. A new leader would not help then: it would have to wait
 * for the same voters, and could not reuse their partly received snapshots.
 */
function isQuorumCatchingUp(
  raft: Raft,
  before: ReadonlyMap<number, number> | null,
  isReceivingSnapshot: (voter: number) => boolean,
): boolean {
  return isQuorum(raft.configuration, (voter) => {
    const matchIndex = raft.matchIndexOf(voter) ?? 0
    return (
      voter === raft.self ||
      matchIndex === raft.lastIndex ||
      matchIndex > (before?.get(voter) ?? matchIndex) ||
      isReceivingSnapshot(voter)
    )
  })
}

/** Returns false for a single-voter group, where no other replica could take over. */
const hasOtherVoters = ({ configuration, self }: Raft): boolean =>
  configuration.voters.some((voter) => voter !== self) ||
  configuration.outgoing.some((voter) => voter !== self)
