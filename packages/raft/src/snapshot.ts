// Implements the core's side of log compaction (dissertation, chapter 5): it tracks compactions and installed snapshots.
import type { Configuration, ReplicaId } from './configuration.ts'
import { commitTo } from './commit.ts'
import { violated } from './invariant.ts'
import { becomeFollower, sendAfterPersist, setCommitIndex } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'

export interface InstalledSnapshot {
  readonly from: ReplicaId | null
  readonly index: number
  readonly term: number
  readonly configuration: Configuration
  /** The log index of the configuration's entry. Defaults to `index`. */
  readonly configurationIndex?: number
}

/** Notes that the host deleted the log up to an index that its checkpoint covers. */
export function compact(replica: RaftState, index: number): void {
  const { log, appliedIndex, durability } = replica
  if (index <= log.compactedIndex) return
  if (index > appliedIndex || index > durability.durableIndex) {
    violated(
      'COMPACTED_TOO_FAR',
      `compaction at ${index}, applied ${appliedIndex}, durable ${durability.durableIndex}`,
    )
  }
  log.compact(index)
}

/**
 * Adopts an installed snapshot, which contains only committed state. If the log has the snapshot's last entry, it matches up to that point
 * (log matching) and keeps its later entries, which may have been acknowledged. Otherwise the snapshot replaces the log.
 */
export function snapshotInstalled(replica: RaftState, snapshot: InstalledSnapshot): void {
  const { from, index } = snapshot
  if (index > replica.commitIndex) install(replica, snapshot)
  if (from === null) return
  // Every later leader has all committed entries, so it is safe to acknowledge up to the commit index without a consistency check.
  sendAfterPersist(replica, from, {
    type: 'appendAccepted',
    term: replica.currentTerm,
    matchIndex: replica.commitIndex,
  })
}

function install(replica: RaftState, snapshot: InstalledSnapshot): void {
  const { log, durability } = replica
  const { index, term, configuration, configurationIndex = index } = snapshot
  // The snapshot may have a higher term (C17). Adopt it, because the log's last term must never exceed the current term.
  if (term > replica.currentTerm) becomeFollower(replica, term, null)
  const { role } = replica
  if (configurationIndex > index) {
    violated('CONFIGURATION', `entry ${configurationIndex} in a snapshot at ${index}`)
  }
  const agrees = log.termAt(index) === term
  if (!agrees && role.name === 'leader') {
    violated('COMMITTED_CONFLICT', `a snapshot at ${index}/${term} is missing in the leader's log`)
  }
  if (!agrees) log.reset(index, term, configuration, configurationIndex)
  durability.covered(index, !agrees)
  // The replica can be the leader if it started receiving the snapshot before it was elected.
  if (role.name === 'leader') commitTo(replica, role, index)
  else setCommitIndex(replica, index)
  replica.appliedIndex = Math.max(replica.appliedIndex, index)
  if (agrees) log.compact(index)
}
