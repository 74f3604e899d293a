// Waits until the replicas of a Quorate cluster have caught up, or have converged.
import type { NodeStatus, ShardStatus } from '@quorate/node'
import { type GroupHealth, assessGroups } from '@quorate/protocol'
import { StateHashChecker } from '../../shared/check/state-hashes.ts'
import type { QuorateCluster } from './quorate-cluster.ts'

/** Every poll sends a status request to every node. */
const POLL_MS = 100

const isConverged = ({ replicas }: GroupHealth<ShardStatus>): boolean =>
  new Set(replicas.map(({ appliedIndex }) => appliedIndex)).size === 1

/**
 * Waits until `nodes` nodes respond and all replicas of each group have the same applied index. Returns the checker that compared their
 * state hashes.
 */
export async function compareReplicas(
  cluster: QuorateCluster,
  nodes: number,
  timeoutMs: number,
): Promise<StateHashChecker> {
  const hashes = new StateHashChecker()
  const isSettled = (statuses: readonly NodeStatus[]): boolean => {
    for (const status of statuses) hashes.observe(status)
    return statuses.length === nodes && assessGroups(statuses).every(isConverged)
  }
  await cluster.waitFor('all replicas are at the same index', timeoutMs, isSettled, POLL_MS)
  return hashes
}

/**
 * Waits until all nodes respond and every member of each group has applied the entries that were committed at the first poll. Writes may
 * continue meanwhile.
 */
export async function waitForFullReplication(cluster: QuorateCluster, timeoutMs: number): Promise<void> {
  /** The commit index of each group at the first poll that found a leader. */
  const firstCommits = new Map<number, number>()
  const isReplicated = ({ group, leader, replicas }: GroupHealth<ShardStatus>): boolean => {
    if (leader === null) return false
    const wanted = firstCommits.get(group) ?? leader.commitIndex
    firstCommits.set(group, wanted)
    const live = replicas.filter(({ state, appliedIndex }) => state === 'live' && appliedIndex >= wanted)
    return leader.learners.length === 0 && live.length >= leader.voters.length
  }
  const areReplicated = (statuses: readonly NodeStatus[]): boolean =>
    statuses.length === cluster.machines.length && assessGroups(statuses).every(isReplicated)
  await cluster.waitFor('every group has all its replicas', timeoutMs, areReplicated, POLL_MS)
}
