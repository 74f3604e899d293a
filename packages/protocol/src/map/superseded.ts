// Recognizes the old directory of a node that was wiped and has rejoined. The new directory takes over the node's name.
import type { MapNode } from './shard-map.ts'

/** This format must never change, because it is part of the replicated state. */
export const supersededName = ({ dirId }: Pick<MapNode, 'dirId'>): string => `was-${dirId}`

/**
 * Whether this is the old directory of a wiped node that has rejoined. The successor must have taken over both its name and its address,
 * which proves that the old process is not running. With a different address, a second process took the name by mistake.
 */
export const isSuperseded = (node: MapNode, nodes: readonly MapNode[]): boolean =>
  node.name === supersededName(node) &&
  nodes.some(({ dirId, peerAddress }) => dirId !== node.dirId && peerAddress === node.peerAddress)
