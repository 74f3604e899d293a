// Works out how many nodes may fail before a shard loses its majority.
import { pluralize } from '../text/units.ts'
import type { ClusterInfo } from './finding.ts'
import { listVoters } from './voters.ts'

const COPIES_MAX = 5

/** Counts only the voters that can commit now. Returns null if a shard has no leader. */
export function failureToleranceOf(info: ClusterInfo): number | null {
  const groups = listVoters(info)
  if (groups.length === 0 || groups.some(({ hasLeader }) => !hasLeader)) return null
  const spare = groups.map(({ all, working }) => working.length - Math.floor(all.length / 2) - 1)
  return Math.max(0, Math.min(...spare))
}

/** Names `--copies` if the cluster has the nodes for more copies, because more nodes alone do not raise the tolerance. */
export function describeFailureTolerance(tolerance: number, { view, map }: ClusterInfo): string {
  const survives =
    tolerance === 0
      ? 'the cluster survives no failure of a node'
      : `the cluster survives the failure of ${pluralize(tolerance, 'node')}`
  const copies =
    typeof view === 'string' ? Math.min(...map.groups.map(({ replicas }) => replicas.length)) : view.copies
  return map.nodes.length >= COPIES_MAX && copies < COPIES_MAX
    ? `${survives}; to survive 2: quorate rebalance set --copies ${COPIES_MAX}`
    : survives
}
