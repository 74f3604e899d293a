// Validates a shard map before it is encoded and after it is decoded.
import { U16_MAX, U32_MAX, isNatural } from '../bytes/numbers.ts'
import { isIdentity } from '../bytes/text.ts'
import { limits } from '../limits.ts'
import type { MapGroup, MapNode, ShardMap } from './shard-map.ts'
import { groupsOf } from './slot-runs.ts'

/** The part of a map's size bound that is the same for all maps: version, cluster id, epoch, list lengths and the largest slot table. */
const FIXED_BYTES = 64 + 6 * limits.slots
/**
 * Upper bounds on the sizes that `shard-map-codec.ts` writes. A node's size excludes its strings. A group's size includes a membership
 * change but excludes the lists.
 */
const NODE_BYTES = 22
const GROUP_BYTES = 64
const REPLICA_BYTES = 24
const INCARNATION_BYTES = 8
const DIR_ID_BYTES = 16

/** Returns a description of the problem, or null if the map is valid. */
export function validateShardMap(map: ShardMap): string | null {
  if (!isIdentity(map.clusterId)) return 'clusterId must be 32 lower-case hex digits'
  if (!isNatural(map.epoch)) return 'epoch must be a non-negative safe integer'
  if (!isNatural(map.nextIncarnation) || map.nextIncarnation === 0)
    return 'nextIncarnation must be a positive safe integer'
  return (
    validateNodes(map.nodes) ??
    validateDepartedNodes(map) ??
    validateGroups(map) ??
    validateSlots(map) ??
    validateSize(map)
  )
}

/**
 * The whole map must fit in one `welcome` frame. Names and addresses are estimated at three bytes per character, which avoids encoding
 * them.
 */
function validateSize({ nodes, leaving, removed, groups }: ShardMap): string | null {
  let bytes = FIXED_BYTES + DIR_ID_BYTES * (leaving.length + removed.length)
  for (const { name, peerAddress, clientAddress } of nodes)
    bytes += NODE_BYTES + 3 * (name.length + peerAddress.length + clientAddress.length)
  for (const { replicas, founders, change } of groups)
    bytes +=
      GROUP_BYTES +
      REPLICA_BYTES * replicas.length +
      INCARNATION_BYTES * (founders.length + (change?.target.length ?? 0))
  return bytes > limits.mapBytes ? 'map is too large for one frame' : null
}

/** A leaving node must still be in the map, and a removed one must not. */
function validateDepartedNodes({ nodes, leaving, removed }: ShardMap): string | null {
  const known = new Set(nodes.map((node) => node.dirId))
  if (removed.length > limits.mapRemoved) return 'too many removed nodes'
  if (removed.some((dirId) => !isIdentity(dirId) || known.has(dirId)))
    return 'a removed node has an invalid dirId or is still a member'
  if (new Set(removed).size !== removed.length) return 'duplicate removed node'
  if (leaving.some((dirId) => !known.has(dirId))) return 'a leaving node is not a member'
  if (new Set(leaving).size !== leaving.length) return 'duplicate leaving node'
  return null
}

function validateNodes(nodes: readonly MapNode[]): string | null {
  if (nodes.length > limits.mapNodes) return 'too many nodes'
  if (nodes.some((node) => !isIdentity(node.dirId))) return 'dirId must be 32 lower-case hex digits'
  if (new Set(nodes.map((node) => node.dirId)).size !== nodes.length) return 'duplicate dirId'
  if (new Set(nodes.map((node) => node.name)).size !== nodes.length) return 'duplicate node name'
  if (nodes.some((node) => node.name === '' || node.peerAddress === '' || node.clientAddress === '')) {
    return 'a node has an empty name or address'
  }
  return null
}

function validateGroups(map: ShardMap): string | null {
  const { groups } = map
  if (groups.length > U16_MAX) return 'too many groups'
  const nodes = new Set(map.nodes.map((node) => node.dirId))
  for (const [at, group] of groups.entries()) {
    if (!isNatural(group.group) || group.group > U32_MAX) return 'group id out of range'
    if (at > 0 && group.group <= (groups[at - 1]?.group ?? 0)) return 'group ids are not strictly ascending'
    if (!isNatural(group.foundedAt)) return 'foundedAt must be a non-negative safe integer'
    const problem = validateReplicas(group, nodes) ?? validateChange(group)
    if (problem !== null) return problem
    if (group.replicas.some(({ incarnation }) => incarnation >= map.nextIncarnation))
      return 'incarnation must be below nextIncarnation'
  }
  return null
}

function validateReplicas(group: MapGroup, nodes: ReadonlySet<string>): string | null {
  const { replicas } = group
  if (replicas.length > limits.configurationReplicas) return 'too many replicas'
  if (replicas.some(({ incarnation }) => !isNatural(incarnation) || incarnation === 0)) {
    return 'incarnation must be a positive safe integer'
  }
  if (new Set(replicas.map(({ incarnation }) => incarnation)).size !== replicas.length)
    return 'duplicate incarnation'
  if (replicas.some(({ node }) => !nodes.has(node))) return 'a replica is on an unknown node'
  return null
}

function validateChange({ replicas, founders, change }: MapGroup): string | null {
  if (founders.length > limits.configurationReplicas || !areIncarnations(founders))
    return 'initial members must be a bounded, ascending list of incarnations'
  if (change === null) return null
  if (!isNatural(change.id) || change.id === 0) return 'membership change has no id'
  if (!isNatural(change.term)) return 'term of a membership change must be a non-negative safe integer'
  if (change.target.length === 0 || !areIncarnations(change.target))
    return 'target of a membership change must be a non-empty, ascending list of incarnations'
  const known = new Set(replicas.map(({ incarnation }) => incarnation))
  return change.target.some((incarnation) => !known.has(incarnation))
    ? 'membership change names an unknown replica'
    : null
}

function areIncarnations(list: readonly number[]): boolean {
  return list.every((incarnation, at) => isNatural(incarnation) && incarnation > (list[at - 1] ?? 0))
}

function validateSlots({ slots, groups }: ShardMap): string | null {
  if (slots.length !== limits.slots) return 'slot table has the wrong length'
  const known = new Set(groups.map(({ group }) => group))
  return [...groupsOf(slots)].every((group) => known.has(group))
    ? null
    : 'a slot is assigned to an unknown group'
}
