// Applies membership commands to the shard map. Each command is legal in exactly one state (docs/internals/shards.md, "Members of a
// group").
//
// The meta group refuses an `assign` with unknown, repeated or leaving nodes, and a new membership whose majority it has not heard from
// recently.
import { limits, type MapChange, type MapGroup, META_GROUP, type ShardMap } from '@quorate/protocol'
import type { MembershipCommand, MembershipReport } from './meta-command.ts'
import { ascending, sameMembers } from './members.ts'
import type { Refusal } from './refusal.ts'

/** The maximum number of members of the meta group (docs/internals/architecture.md, "Keys, slots, shards"). */
export const META_REPLICAS_MAX = 5

/**
 * Returns how many of a cluster's nodes should host the meta group. The count jumps from three to five, because a fourth member adds no
 * fault tolerance (docs/internals/shards.md, "Placement of replicas").
 */
export const metaReplicas = (nodes: number): number =>
  nodes >= META_REPLICAS_MAX ? META_REPLICAS_MAX : Math.min(nodes, 3)

/**
 * Returns the planner's target size for the meta group. On three or four machines the size is three, however many nodes there are, because
 * with five members two would share a machine.
 */
export const desiredMetaReplicas = (nodes: number, machines: number): number =>
  Math.max(3, metaReplicas(machines >= 3 ? machines : nodes))

/** The changed map, whose epoch has not been raised yet, or the reason for the refusal. */
export type ChangeResult = { readonly map: ShardMap } | { readonly refused: Refusal }

/** Applies a command. `index` is the command's log index, and becomes the id of any membership change that it opens. */
export function changeMembers(
  map: ShardMap,
  command: MembershipCommand | MembershipReport,
  index: number,
): ChangeResult {
  switch (command.type) {
    case 'assign':
      return assign(map, command, index)
    case 'cancel':
      return withOpenChange(map, command, (group, change) =>
        replaceChange(map, group, { ...change, cancelled: true }),
      )
    case 'claim':
      return withOpenChange(map, command, (group, change) =>
        command.term > change.term
          ? replaceChange(map, group, { ...change, term: command.term })
          : { refused: 'NOTHING_TO_DO' },
      )
    case 'settle':
      return withOpenChange(map, command, (group, change) => settle(map, group, change, command))
    case 'removeNode':
      return removeNode(map, command.dirId)
  }
}

/** Opens a membership change. Joining nodes get new incarnations, and remaining nodes keep theirs. */
function assign(
  map: ShardMap,
  { group: id, nodes }: Extract<MembershipCommand, { type: 'assign' }>,
  index: number,
): ChangeResult {
  const group = map.groups.find((one) => one.group === id)
  const refused = group === undefined ? 'UNKNOWN_GROUP' : validateAssignment(map, group, nodes)
  if (group === undefined || refused !== null) return { refused: refused ?? 'UNKNOWN_GROUP' }
  let { nextIncarnation } = map
  const target: number[] = []
  const joining: { incarnation: number; node: string }[] = []
  for (const node of nodes) {
    const staying = group.replicas.find((one) => one.node === node)
    if (staying === undefined) joining.push({ incarnation: nextIncarnation, node })
    target.push(staying?.incarnation ?? nextIncarnation++)
  }
  if (joining.length === 0 && target.length === group.replicas.length) return { refused: 'NOTHING_TO_DO' }
  const change = { id: index, target: ascending(target), cancelled: false, term: 0 }
  const changed = { ...group, replicas: [...group.replicas, ...joining], change }
  return { map: withGroup({ ...map, nextIncarnation }, changed) }
}

function validateAssignment(map: ShardMap, group: MapGroup, nodes: readonly string[]): Refusal | null {
  if (group.change !== null) return 'CHANGE_OPEN'
  if (nodes.length === 0) return 'NO_NODES'
  // Allow only half the limit, because a group has both its old and its new replicas during a change.
  if (nodes.length > (group.group === META_GROUP ? META_REPLICAS_MAX : limits.configurationReplicas / 2))
    return 'TOO_MANY_NODES'
  if (new Set(nodes).size < nodes.length) return 'DUPLICATE_NODE'
  if (nodes.some((dirId) => map.nodes.every((node) => node.dirId !== dirId))) return 'UNKNOWN_NODE'
  return nodes.some((dirId) => map.leaving.includes(dirId)) ? 'NODE_LEAVES' : null
}

/** Calls `then` if the change with that id is open. Otherwise nothing happens, so that late and repeated commands are harmless. */
function withOpenChange(
  map: ShardMap,
  { group: id, change }: { readonly group: number; readonly change: number },
  then: (group: MapGroup, change: MapChange) => ChangeResult,
): ChangeResult {
  const group = map.groups.find((one) => one.group === id)
  if (group === undefined) return { refused: 'UNKNOWN_GROUP' }
  return group.change?.id === change ? then(group, group.change) : { refused: 'UNKNOWN_CHANGE' }
}

function replaceChange(map: ShardMap, group: MapGroup, change: MapChange): ChangeResult {
  if (group.change?.cancelled === change.cancelled && group.change.term === change.term)
    return { refused: 'NOTHING_TO_DO' }
  return { map: withGroup(map, { ...group, change }) }
}

/**
 * Closes a membership change with the voters that the group has committed. These must be the target members, or may be the old members if
 * the change was cancelled. All other replicas are removed.
 */
function settle(
  map: ShardMap,
  group: MapGroup,
  change: MapChange,
  { term, voters }: Extract<MembershipReport, { type: 'settle' }>,
): ChangeResult {
  if (term !== change.term) return { refused: 'UNKNOWN_CHANGE' }
  const known = new Set(group.replicas.map(({ incarnation }) => incarnation))
  const forward = sameMembers(voters, change.target)
  const possible = voters.length > 0 && voters.every((voter) => known.has(voter))
  if (!possible || (!forward && !change.cancelled)) return { refused: 'UNKNOWN_CHANGE' }
  const replicas = group.replicas.filter(({ incarnation }) => voters.includes(incarnation))
  return { map: dropDepartedNodes(withGroup(map, { ...group, replicas, change: null })) }
}

function removeNode(map: ShardMap, dirId: string): ChangeResult {
  if (map.nodes.every((node) => node.dirId !== dirId)) return { refused: 'UNKNOWN_NODE' }
  if (map.leaving.includes(dirId)) return { refused: 'NOTHING_TO_DO' }
  const hosts = (group: MapGroup): boolean => group.replicas.some(({ node }) => node === dirId)
  if (map.groups.some((group) => group.group !== META_GROUP && hosts(group)))
    return { refused: 'HOSTS_SHARDS' }
  if (map.nodes.length - map.leaving.length <= 1) return { refused: 'LAST_NODE' }
  return { map: dropDepartedNodes({ ...map, leaving: [...map.leaving, dirId] }) }
}

/** Permanently removes the leaving nodes that no longer host any group. */
function dropDepartedNodes(map: ShardMap): ShardMap {
  const hosting = new Set(map.groups.flatMap(({ replicas }) => replicas.map(({ node }) => node)))
  const left = new Set(map.leaving.filter((dirId) => !hosting.has(dirId)))
  if (left.size === 0) return map
  return {
    ...map,
    nodes: map.nodes.filter((node) => !left.has(node.dirId)),
    leaving: map.leaving.filter((dirId) => !left.has(dirId)),
    removed: [...map.removed, ...left].slice(-limits.mapRemoved),
  }
}

function withGroup(map: ShardMap, changed: MapGroup): ShardMap {
  return { ...map, groups: map.groups.map((group) => (group.group === changed.group ? changed : group)) }
}
