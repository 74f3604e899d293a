// Tells which hosts of a group have a copy, and which are still getting one.
import type { DirId, MapChange, MapGroup } from '@quorate/protocol'

/**
 * Returns the hosts of a group that have a copy. `before`: the hosts from before the open change, where that is known; otherwise some may be missing
 * in the list.
 */
export function nodesWithCopy({ replicas, change }: MapGroup, before: readonly DirId[] | null): DirId[] {
  const hosts = replicas.map(({ node }) => node)
  if (change === null) return hosts
  if (before !== null) return hosts.filter((node) => before.includes(node))
  const joining = joiningNodes({ replicas }, change)
  return hosts.filter((node) => !joining.includes(node))
}

/**
 * Returns the nodes to which an open change copies. The map does not say which replicas are new; but a change mints their incarnations in a row,
 * after all others of the group. A replica that was minted just before them is taken for one of them, and its node waits a little longer.
 */
export function joiningNodes({ replicas }: Pick<MapGroup, 'replicas'>, { target }: MapChange): DirId[] {
  const newest = replicas.toSorted((one, other) => other.incarnation - one.incarnation)
  const last = newest[0]?.incarnation ?? 0
  return newest
    .filter(({ incarnation }, at) => incarnation === last - at && target.includes(incarnation))
    .map(({ node }) => node)
}
