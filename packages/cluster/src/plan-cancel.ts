// Decides which open membership change has to be cancelled.
//
// A change that is open for longer than `--replace-after` stops blocking other changes, even if it is not cancelled (moves-to-start.ts).
import { type DirId, type GroupId, replicaState, type ShardMap } from '@quorate/protocol'
import type { PlacementViews } from './placement-plan.ts'

/**
 * Returns the next open change that cannot finish because it waits for a lost, quarantined or declining replica, or null.
 *
 * Losing an existing member does not cancel a change while the others form a quorum, because copying may take hours and would restart
 * endlessly.
 *
 * `isJoining` returns whether the change copies data to a node. No change is cancelled before `isPastGracePeriod` returns true.
 */
export function planCancel(
  { groups }: ShardMap,
  { isLost, isQuarantined, hasDeclinedTooLong }: PlacementViews,
  isJoining: (node: DirId, change: number) => boolean,
  isPastGracePeriod: (change: number) => boolean,
): { readonly group: GroupId; readonly change: number } | null {
  for (const { group, replicas, change } of groups) {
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
    if (failed.length === 0 || !isPastGracePeriod(change.id)) continue
    if (failed.length * 2 >= target.length || failed.some(({ node }) => isJoining(node, change.id)))
      return { group, change: change.id }
  }
  return null
}
