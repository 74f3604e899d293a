// Waits until the copies of a Quorate cluster are complete, or equal.
import type { NodeStatus, ShardStatus } from '@quorate/node'
import { type GroupHealth, assessGroups } from '@quorate/protocol'
import { StateHashChecker } from '../check/state-hashes.ts'
import type { QuorateCluster } from './quorate-cluster.ts'

/** Each look costs every node an answer. */
const POLL_MS = 100

const isConverged = ({ replicas }: GroupHealth<ShardStatus>): boolean =>
  new Set(replicas.map(({ appliedIndex }) => appliedIndex)).size === 1

/** Waits until so many nodes answer, and all replicas of each group are at the same index. Returns the comparison of their states. */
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

/** Waits, while more is written, until all nodes answer and each member of a group has what was committed at the first look. */
export async function waitForFullReplication(cluster: QuorateCluster, timeoutMs: number): Promise<void> {
  /** By group: the commit index of the first leader that was seen. */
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
