// Chooses which of the planned moves may begin, so that few replicas are copied at the same time.
import type { ClusterPlan, DirId, GroupId, ShardMap } from '@quorate/protocol'
import { joiningNodes } from './joining-nodes.ts'
import type { PlannedMove } from './placement-plan.ts'

/**
 * Returns those of the moves that may begin now, in their order: at most `plan.movesAtOnce` changes are open in all, and one replica is copied
 * to each node. A move that has to wait keeps its nodes free of later ones. `isOverdue`: that open change does not count any more.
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
    // A group with a change that never ends must not keep nodes from others.
    if (taken.has(move.group)) continue
    taken.add(move.group)
    if (!joining.some((node) => busy.has(node))) chosen.push(move)
    for (const node of joining) busy.add(node)
  }
  return chosen
}
