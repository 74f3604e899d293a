// Determines which hosts of a group have its data, and which are still receiving it.
import type { DirId, MapChange, MapGroup } from '@quorate/protocol'

/**
 * Returns the hosts that have a copy of the group's data. `before` lists the hosts before the open membership change. If it is null, the
 * result is a conservative guess that may omit some hosts.
 */
export function nodesWithCopy({ replicas, change }: MapGroup, before: readonly DirId[] | null): DirId[] {
  const hosts = replicas.map(({ node }) => node)
  if (change === null) return hosts
  if (before !== null) return hosts.filter((node) => before.includes(node))
  const joining = joiningNodes({ replicas }, change)
  return hosts.filter((node) => !joining.includes(node))
}

/**
 * Returns the nodes to which an open membership change copies data. The map does not mark new replicas, so they are inferred: their ids
 * (incarnations) are consecutive and the highest in the group. An existing replica with the preceding id is mistaken for a new one, which
 * only makes its node wait a little longer.
 */
export function joiningNodes({ replicas }: Pick<MapGroup, 'replicas'>, { target }: MapChange): DirId[] {
  const newest = replicas.toSorted((one, other) => other.incarnation - one.incarnation)
  const last = newest[0]?.incarnation ?? 0
  return newest
    .filter(({ incarnation }, at) => incarnation === last - at && target.includes(incarnation))
    .map(({ node }) => node)
}
