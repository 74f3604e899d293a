// Handles the old directories of nodes that were wiped and have rejoined. The new directory takes over the name, and the old directory has
// to be removed.
//
// A wiped node joins no group in which its old directory still votes, or one machine would have two votes. The old directory is lost
// after 10 s, and removed once it hosts nothing.
import { type DirId, type MapNode, META_GROUP, type ShardMap } from '@quorate/protocol'

/** This format must never change, because it is part of the replicated state. */
export const supersededName = ({ dirId }: Pick<MapNode, 'dirId'>): string => `was-${dirId}`

/**
 * Whether this is the old directory of a wiped node that has rejoined. The successor must have taken over both its name and its address,
 * which proves that the old process is not running. With a different address, a second process took the name by mistake.
 */
export const isSuperseded = (node: MapNode, nodes: readonly MapNode[]): boolean =>
  node.name === supersededName(node) &&
  nodes.some(({ dirId, peerAddress }) => dirId !== node.dirId && peerAddress === node.peerAddress)

/** Returns a superseded directory that is lost and hosts no shards, and so can be removed from the cluster; null if there is none. */
export function planRemoval(map: ShardMap, isLost: (node: DirId) => boolean): DirId | null {
  const hosting = new Set(
    map.groups.flatMap(({ group, replicas }) =>
      group === META_GROUP ? [] : replicas.map(({ node }) => node),
    ),
  )
  const old = map.nodes.find(
    (node) =>
      isSuperseded(node, map.nodes) &&
      isLost(node.dirId) &&
      !hosting.has(node.dirId) &&
      !map.leaving.includes(node.dirId),
  )
  return old?.dirId ?? null
}
