// Plans which open change of members has to be given up.
import type { DirId, GroupId, ShardMap } from '@quorate/protocol'
import type { PlacementViews } from './placement-plan.ts'

/**
 * Returns the next open change that cannot end, as it waits for a replica that is lost or condemned; null if there is none. One that was there
 * before keeps no change from ending as long as the others are a quorum: it may be copied for hours, and would begin anew for ever.
 * `isJoining`: the change copies to that node. `isPastGracePeriod`: each change gets some.
 */
export function planCancel(
  { groups }: ShardMap,
  { isLost, isQuarantined }: Pick<PlacementViews, 'isLost' | 'isQuarantined'>,
  isJoining: (node: DirId, change: number) => boolean,
  isPastGracePeriod: (change: number) => boolean,
): { readonly group: GroupId; readonly change: number } | null {
  for (const { group, replicas, change } of groups) {
    if (change === null || change.cancelled) continue
    const target = replicas.filter(({ incarnation }) => change.target.includes(incarnation))
    const lost = target.filter(({ node }) => isLost(node) || isQuarantined(group, node))
    if (lost.length === 0 || !isPastGracePeriod(change.id)) continue
    if (lost.length * 2 >= target.length || lost.some(({ node }) => isJoining(node, change.id)))
      return { group, change: change.id }
  }
  return null
}
