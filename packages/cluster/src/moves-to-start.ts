// Chooses which of the planned moves may begin, so that few replicas are copied at the same time.
import type { ClusterPlan, DirId, GroupId, ShardMap } from '@quorate/protocol'
import { joiningNodes } from './joining-nodes.ts'
import type { PlannedMove } from './placement-plan.ts'

/**
 * Returns the moves that may start now, in order, within these limits:
 * - At most `plan.movesAtOnce` changes are open in total.
 * - Each node receives one replica at a time.
 * - A declining replica is replaced only while no other change is open, because the space that one frees may suffice for the others.
 * - A move that has to wait reserves its target nodes, so later moves cannot take them.
 *
 * Open changes for which `isOverdue` returns true are exempt from the limits.
 */
export function movesToStart(
  map: ShardMap,
  plan: ClusterPlan,
  moves: readonly PlannedMove[],
  isOverdue: (change: number) => boolean,
): readonly PlannedMove[] {
  if (plan.paused) return []
  const groups = new Map(map.groups.map((group) => [group.group, group]))
  const taken = new Set<GroupId>()
  const busy = new Set<DirId>()
  let open = 0
  for (const group of map.groups) {
    if (group.change === null) continue
    taken.add(group.group)
    if (isOverdue(group.change.id)) continue
    open += 1
    for (const node of joiningNodes(group, group.change)) busy.add(node)
  }
  const chosen: PlannedMove[] = []
  for (const move of moves) {
    if (open + chosen.length >= plan.movesAtOnce) break
    const { replicas = [] } = groups.get(move.group) ?? {}
    const joining = move.nodes.filter((node) => replicas.every((replica) => replica.node !== node))
    // Skip the move without reserving its nodes, so that a group with a stuck change does not block other groups.
    if (taken.has(move.group)) continue
    if (move.why === 'full' && open + chosen.length > 0) break
    taken.add(move.group)
    if (!joining.some((node) => busy.has(node))) chosen.push(move)
    for (const node of joining) busy.add(node)
  }
  return chosen
}
