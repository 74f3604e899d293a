// Determines which hosts of a group have its data, and which are still receiving it.
import type { DirId, MapChange, MapGroup } from '@quorate/protocol'

/**
 * Returns the hosts that have a copy of the group's data. `before` lists the hosts before the open membership change. If it is null, the
 * result is a conservative guess that may omit some hosts.
 */
export function nodesWithCopy(
  { replicas, founders, change }: MapGroup,
  before: readonly DirId[] | null,
): DirId[] {
  const hosts = replicas.map(({ node }) => node)
  if (change === null) return hosts
  if (before !== null) return hosts.filter((node) => before.includes(node))
  const joining = joiningNodes({ replicas, founders }, change)
  return hosts.filter((node) => !joining.includes(node))
}

/**
 * Returns the nodes to which an open membership change copies data, the highest id first. The map does not mark new replicas, so they are
 * inferred: they are no founders, and their ids (incarnations) are consecutive and the highest in the group. A replica that an earlier
 * change added with the preceding id is mistaken for a new one. Its node then waits a little longer, and a new meta leader may cancel the
 * change once if that node is lost or drained.
 */
export function joiningNodes(
  { replicas, founders }: Pick<MapGroup, 'replicas' | 'founders'>,
  { target }: MapChange,
): DirId[] {
  const newest = replicas.toSorted((one, other) => other.incarnation - one.incarnation)
  const last = newest[0]?.incarnation ?? 0
  return newest
    .filter(({ incarnation }, at) => incarnation === last - at && target.includes(incarnation))
    .filter(({ incarnation }) => !founders.includes(incarnation))
    .map(({ node }) => node)
}
