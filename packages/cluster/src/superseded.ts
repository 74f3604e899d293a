// Handles the old directories of nodes that were wiped and have rejoined. The new directory takes over the name, and the old directory has
// to be removed.
//
// A wiped node joins no group in which its old directory still votes, or one machine would have two votes. The old directory is lost
// after 10 s, and removed once it hosts nothing.
import { type DirId, isSuperseded, META_GROUP, type ShardMap } from '@quorate/protocol'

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
