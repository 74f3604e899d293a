// Decides which open membership change has to be cancelled.
//
// A change that is open for longer than `--replace-after` stops blocking other changes, even if it is not cancelled (moves-to-start.ts).
import { type ClusterPlan, type DirId, type GroupId, replicaState, type ShardMap } from '@quorate/protocol'
import { joiningNodes } from './joining-nodes.ts'
import type { PlacementViews } from './placement-plan.ts'

/**
 * Returns the next open change that cannot finish because it waits for a lost, quarantined or declining replica, or that
 * copies data to a drained node. Returns null if there is none. A cancelled change does not begin again, because the planner adds no
 * replica to a lost, full or drained node, and a damaged replica is replaced by a new one.
 *
 * Losing an existing member does not cancel a change while the others form a quorum, because copying may take hours and would restart
 * endlessly.
 *
 * `hostsBefore` returns a group's hosts before its open change, if the caller has seen them. The map alone can mistake the newcomer of the
 * previous change for a joining node. No change is cancelled before `isPastGracePeriod` returns true.
 */
export function planCancel(
  { groups }: ShardMap,
  { drained }: Pick<ClusterPlan, 'drained'>,
  { isLost, isQuarantined, hasDeclinedTooLong }: PlacementViews,
  isPastGracePeriod: (change: number) => boolean,
  hostsBefore: (group: GroupId) => readonly DirId[] = () => [],
): { readonly group: GroupId; readonly change: number } | null {
  for (const { group, replicas, founders, change } of groups) {
    if (change === null || change.cancelled) continue
    const target = replicas.filter(({ incarnation }) => change.target.includes(incarnation))
    const failed = target.filter(
      ({ node }) =>
        replicaState({
          isInContact: !isLost(node),
          isLive: !isQuarantined(group, node),
          isDeclining: hasDeclinedTooLong(group, node),
        }) !== 'current',
    )
    const joining = joiningNodes({ replicas, founders }, change).filter(
      (node) => !hostsBefore(group).includes(node),
    )
    const fillsDrained = joining.some((node) => drained.includes(node))
    if ((failed.length === 0 && !fillsDrained) || !isPastGracePeriod(change.id)) continue
    if (fillsDrained) return { group, change: change.id }
    if (failed.length * 2 >= target.length || failed.some(({ node }) => joining.includes(node)))
      return { group, change: change.id }
  }
  return null
}
