// The steps that several findings advise, and the conditions under which they work (docs/operations/tasks.md).
import type { ClusterView, NodeView } from '@quorate/client'
import type { ShardStatus } from '@quorate/node'
import { hasSpaceFor, META_GROUP, supersededName } from '@quorate/protocol'
import { nodesOf } from '../cluster/ring.ts'
import type { ClusterInfo } from './finding.ts'

/** A joining node needs only one of the addresses to answer. */
const JOIN_ADDRESSES_MAX = 3

export const FOLLOW_COPIES = 'wait, or follow the copies: quorate rebalance status --watch'

/** Returns the step that gets pending copies made. `areOrdered` is false if the cluster waits for an operator to apply its plan. */
export function placeCopies({ paused }: ClusterView, areOrdered: boolean): string {
  if (paused) return 'quorate rebalance resume'
  return areOrdered ? FOLLOW_COPIES : 'quorate rebalance apply --wait'
}

export const startAgain = (names: readonly string[]): string =>
  `start ${names.join(', ')} with ${names.length === 1 ? 'its data directory' : 'their data directories'}`

/** Returns the step for unreachable nodes if one of them runs but has no protocol version in common with this client, and otherwise null. */
export function matchReleases(names: readonly string[], { nodes }: ClusterInfo): string | null {
  const others = nodes
    .filter((node) => node.state === 'unreachable' && node.error.startsWith('PROTOCOL_VERSION:'))
    .map(({ id }) => id)
    .filter((id) => names.includes(id))
  if (others.length === 0) return null
  return `this command does not support the release of ${others.join(', ')}: see docs/operations/upgrade.md, "Upgrade from an older release"`
}

/** Returns the step for unreachable nodes if their peers can reach them all, and otherwise null. */
export function openNetworkTo(names: readonly string[], { nodes, view }: ClusterInfo): string | null {
  const isHeard = (name: string): boolean =>
    typeof view !== 'string' && view.nodes.some((node) => node.name === name && !isAbsent(node))
  if (!names.every(isHeard)) return null
  const addresses = nodes.filter(({ id }) => names.includes(id)).map(({ clientAddress }) => clientAddress)
  return `make ${addresses.join(', ')} reachable from this machine, unless the node has only just stopped`
}

export const startEmpty = (name: string): string =>
  `start ${name} on an empty data directory, with the same name and addresses`

export function startNewNodes({ nodes }: ClusterInfo, count: number = 1): string {
  const addresses = nodes.flatMap((node) => (node.state === 'serving' ? node.peerAddress : []))
  return `start ${count === 1 ? 'a new node' : `${count} new nodes`} with --join ${addresses.slice(0, JOIN_ADDRESSES_MAX).join()}`
}

export const restart = (names: readonly string[]): string =>
  `restart ${names.join(', ')}${names.length === 1 ? '' : ' one at a time'}`

export const upgrade = (names: readonly string[]): string =>
  `upgrade ${names.join(', ')}${names.length === 1 ? '' : ' one at a time'}`

/** Returns the steps that move a node's replicas away and remove it, to follow a condition such as "if it is gone for good". */
export function retire(name: string, view: ClusterView, info: ClusterInfo): string {
  const commands = [
    ...(view.paused ? ['quorate rebalance resume'] : []),
    `quorate node drain ${name} --wait`,
    `quorate node remove ${name}`,
  ].join(' && ')
  // A new node takes no replica until it has published its labels, for which the cluster waits up to ten seconds.
  return isReplaceable(name, view, info)
    ? `run: ${commands}`
    : `${startNewNodes(info)} and wait until it has served for ten seconds, then run: ${commands}`
}

export const isAbsent = ({ state }: NodeView): boolean => state === 'silent' || state === 'lost'

/** Whether the member is a data directory whose name a newer directory has taken. No node can be started under its present name. */
export const isFormerDirectory = (node: NodeView): boolean => node.name === supersededName(node)

/** Returns the nodes that can receive replicas. The meta group's leader always calls itself `up`, so its own report counts too. */
export const receiversOf = (view: ClusterView, { nodes }: ClusterInfo): NodeView[] =>
  view.nodes.filter(
    (node) =>
      node.state === 'up' &&
      !node.drained &&
      !isFormerDirectory(node) &&
      !nodes.some((one) => one.id === node.name && one.state !== 'unreachable' && one.lowOnSpace),
  )

/** Whether each shard of the node has a receiver that will hold no other copy of it. */
export function isReplaceable(name: string, view: ClusterView, info: ClusterInfo): boolean {
  const receivers = receiversOf(view, info)
  return info.map.groups
    .filter(({ group }) => group !== META_GROUP)
    .map(({ group }) => view.underWay.find((move) => move.group === group)?.nodes ?? nodesOf(info.map, group))
    .every((hosts) => !hosts.includes(name) || receivers.some((node) => !hosts.includes(node.name)))
}

/** Returns the running moves, and the planned moves unless they are paused. */
export const comingMoves = ({ underWay, next, paused }: ClusterView): ClusterView['next'] =>
  paused ? underWay : [...underWay, ...next]

/** Returns false if the node is known to lack the space that the planner asks for (docs/internals/shards.md, "Full followers"). */
export function hasSpaceForShard(name: string, group: number, { nodes, shards }: ClusterInfo): boolean {
  const node = nodes.find(({ id }) => id === name)
  const disk = node?.state === 'unreachable' ? undefined : node?.disk
  const bytes = shards.find((shard) => shard.group === group)?.bytes ?? 0
  return disk === undefined || group === META_GROUP || hasSpaceFor(disk, bytes)
}

/** Whether a declining replica has no node to move to. Only the planner's words show that. */
export const waitsForSpace = ({ waits }: ClusterView): boolean =>
  waits?.includes('a node with space') === true

/** Returns the nodes whose replica of one of the groups is in this state. */
export const hostsWith = (
  state: ShardStatus['state'],
  groups: readonly number[],
  { nodes }: ClusterInfo,
): string[] =>
  nodes
    .filter(({ shards }) => shards.some((one) => groups.includes(one.group) && one.state === state))
    .map(({ id }) => id)

/** Whether the group's other replicas are too few for a majority. */
export const isMostlyQuarantined = (group: number, info: ClusterInfo): boolean =>
  2 * hostsWith('condemned', [group], info).length >= nodesOf(info.map, group).length

/** The step for a quarantined replica in a cluster of one node, where no recovery has another copy to use. */
export const BUILD_NEW_CLUSTER =
  'there is no other copy, so build a new cluster: see docs/operations/tasks.md, "When the whole cluster is gone"'

export const unreachableNames = ({ nodes }: ClusterInfo): string[] =>
  nodes.filter(({ state }) => state === 'unreachable').map(({ id }) => id)
