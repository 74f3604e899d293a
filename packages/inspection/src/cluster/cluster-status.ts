// Lists the status reports of a cluster's nodes and summarises them per shard.
import type { NodeReport, ShardMap } from '@quorate/client'
import type { NodeStatus, ShardStatus } from '@quorate/node'
import { assessGroups, META_GROUP } from '@quorate/protocol'

/** A placeholder for a node that did not respond. */
export interface UnreachableNode {
  readonly id: string
  readonly clientAddress: string
  readonly state: 'unreachable'
  /** Why the node is `unreachable`. Such a node has no `shards`, and its `pid` is null. */
  readonly error: string
  readonly pid: null
  readonly shards: readonly []
}

export type ListedNode = NodeStatus | UnreachableNode

/** Lists the nodes in natural name order, so `n2` comes before `n10`. */
export function listNodes(reports: readonly NodeReport[]): ListedNode[] {
  // A node with a new data directory also answers at the address of its former one, and must not count twice.
  const distinct = new Map(reports.map(listNode).map((node) => [`${node.id} ${node.clientAddress}`, node]))
  return [...distinct.values()].toSorted((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true }))
}

function listNode({ name, clientAddress, status, error }: NodeReport): ListedNode {
  if (status !== null && isNodeStatus(status)) return status
  const reason = error === null ? 'unrecognized status format' : `${error.code}: ${error.message}`
  return { id: name, clientAddress, state: 'unreachable', error: reason, pid: null, shards: [] }
}

/** Validates the fields that this package uses, because the client does not validate a node's report. */
function isNodeStatus(status: object): status is NodeStatus {
  return (
    'id' in status &&
    typeof status.id === 'string' &&
    'shards' in status &&
    Array.isArray(status.shards) &&
    status.shards.every((shard: unknown) => typeof shard === 'object' && shard !== null && 'group' in shard)
  )
}

export const leadsMeta = ({ shards }: ListedNode): boolean =>
  shards.some(({ group, role }) => group === META_GROUP && role === 'leader')

export type DrainState = 'draining' | 'drained'

/**
 * Returns the drained nodes by name. A node is `draining` while a shard has it as a voter. The list of the meta
 * group's leader is preferred, because a node that is cut off misses changes of the plan.
 */
export function drainStates(nodes: readonly ListedNode[]): Map<string, DrainState> {
  const reports = nodes.filter((node) => node.state !== 'unreachable')
  const leaders = reports.filter(leadsMeta)
  const names = (leaders.length > 0 ? leaders : reports).flatMap(({ drainedNodes = [] }) => drainedNodes)
  const hosts = new Set(
    assessGroups<ShardStatus>(nodes)
      .filter(({ group }) => group !== META_GROUP)
      .flatMap(({ leader, replicas }) => (leader ?? replicas[0])?.voters ?? []),
  )
  return new Map(names.map((name) => [name, hosts.has(name) ? 'draining' : 'drained']))
}

export interface ShardSummary {
  /** Number of the shard; 0 is the meta group. */
  readonly group: number
  /** Null while no leader serves the shard. */
  readonly leader: string | null
  readonly term: number
  readonly commitIndex: number
  /** The slowest replica's lag, in log entries. */
  readonly lagMax: number
  readonly keys: number
  /** The size reported by the leader, or by a live replica if there is no leader. */
  readonly bytes: number
  readonly hits: number
  readonly misses: number
  readonly evictions: number
  readonly expiries: number
  readonly lastVersion: number
  readonly slots: number
  readonly replicas: number
  /** Stopped and quarantined (`condemned`) replicas, with the reasons. */
  readonly failing: readonly string[]
}

/**
 * Returns one summary per group that any node hosts, starting with the meta group. Given a map, it also includes groups that no reachable
 * node hosts, which are therefore unavailable.
 */
export function summariseShards(
  nodes: readonly ListedNode[],
  map: Pick<ShardMap, 'groups'> = { groups: [] },
): ShardSummary[] {
  return assessGroups<ShardStatus>(nodes, map).map(({ group, leader, replicas }) => {
    const commitIndex = Math.max(0, ...replicas.map((replica) => replica.commitIndex))
    return {
      group,
      leader: leader?.node ?? null,
      term: Math.max(0, ...replicas.map(({ term }) => term)),
      commitIndex,
      lagMax: Math.max(0, ...replicas.map(({ appliedIndex }) => commitIndex - appliedIndex)),
      ...contentOf(contentReplicaOf({ leader, replicas }) ?? replicas[0]),
      replicas: replicas.length,
      failing: replicas
        .filter(({ state }) => state !== 'live')
        .map(({ node, state, reason }) => `${node} ${state}${reason === null ? '' : `: ${reason}`}`),
    }
  })
}

/** Returns the replica that speaks for a shard's keys and size, or undefined if they are unknown. A quarantined replica reports none. */
export const contentReplicaOf = (shard: {
  readonly leader: ShardStatus | null
  readonly replicas: readonly ShardStatus[]
}): ShardStatus | undefined => shard.leader ?? shard.replicas.find(({ state }) => state === 'live')

/** Uses 0 for all figures if no reachable node has a replica. */
function contentOf(
  shard: ShardStatus | undefined,
): Pick<
  ShardSummary,
  'keys' | 'bytes' | 'hits' | 'misses' | 'evictions' | 'expiries' | 'lastVersion' | 'slots'
> {
  const { keys = 0, bytes = 0, hits = 0, misses = 0, evictions = 0, expiries = 0 } = shard ?? {}
  const { lastVersion = 0, slots = 0 } = shard ?? {}
  return { keys, bytes, hits, misses, evictions, expiries, lastVersion, slots }
}
