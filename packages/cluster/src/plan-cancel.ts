// Decides which open membership change has to be cancelled.
//
// A change that is open for longer than `--replace-after` stops blocking other changes, even if it is not cancelled (moves-to-start.ts).
import type { DirId, GroupId, ShardMap } from '@quorate/protocol'
import type { PlacementViews } from './placement-plan.ts'

/**
 * Returns the next open change that cannot finish because it waits for a lost or quarantined replica, or null.
 *
 * Losing an existing member does not cancel a change while the others form a quorum, because copying may take hours and would restart
 * endlessly.
 *
 * `isJoining` returns whether the change copies data to a node. No change is cancelled before `isPastGracePeriod` returns true.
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
