// Computes the slot map that cluster-mode clients see. Any node can serve any key, so the slots are split evenly among the nodes,
// regardless of which shards they lead. The real layout would be too large: a shard's slots form thousands of ranges, and clients reload
// the map after every failure.
import { limits, type MapNode, type ShardMap } from '@quorate/protocol'

/** An inclusive range of consecutive slots. */
export interface SlotRange {
  readonly first: number
  readonly last: number
}

export const slotsIn = (ranges: readonly SlotRange[]): number =>
  ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0)

export const hasSlot = (ranges: readonly SlotRange[], slot: number): boolean =>
  ranges.some(({ first, last }) => first <= slot && slot <= last)

export const ALL_SLOTS: readonly SlotRange[] = [{ first: 0, last: limits.slots - 1 }]

/** Returns the intersection of `ranges` with `range`. */
export const rangesWithin = (ranges: readonly SlotRange[], range: SlotRange): SlotRange[] =>
  ranges
    .map(({ first, last }) => ({ first: Math.max(first, range.first), last: Math.min(last, range.last) }))
    .filter(({ first, last }) => first <= last)

/** Returns the same slots as ranges that neither overlap nor touch, in ascending order. */
export function unionOf(ranges: readonly SlotRange[]): SlotRange[] {
  const union: SlotRange[] = []
  for (const range of ranges.toSorted((one, other) => one.first - other.first)) {
    const before = union.at(-1)
    if (before === undefined || before.last + 1 < range.first) union.push(range)
    else union.splice(-1, 1, { first: before.first, last: Math.max(before.last, range.last) })
  }
  return union
}

export interface NodeEndpoint {
  /** A Redis-style node id of 40 hex digits. */
  readonly id: string
  readonly host: string
  readonly port: number
  /** True if the node is unreachable. Its slots are assigned to other nodes until it returns. */
  readonly isAway: boolean
  /** The slots that clients should route to this node, in ascending order. Empty if the node hosts no shard. */
  readonly ranges: readonly SlotRange[]
}

export interface PortTopology {
  /** The local node, or undefined if it is not in the shard map. */
  readonly own: NodeEndpoint | undefined
  /** All nodes, sorted identically on every node. */
  readonly endpoints: readonly NodeEndpoint[]
  /** The cluster's size limit, in bytes; 0 means no limit. */
  readonly bytesMax: number
}

export const hasUnreachableNode = ({ endpoints }: PortTopology): boolean =>
  endpoints.some(({ isAway }) => isAway)

export interface TopologyDeps {
  /** Returns the address at which Redis clients reach a node. */
  readonly endpointOf: (node: Pick<MapNode, 'name' | 'clientAddress'>) => Pick<NodeEndpoint, 'host' | 'port'>
  /** Returns true if there has been no recent contact with the named node. */
  readonly isAway: (name: string) => boolean
  /** The local node's address for native Quorate clients. */
  readonly ownAddress: string
}

/** Caches the topology until the shard map or the set of unreachable nodes changes. */
export class TopologyCache {
  readonly #deps: TopologyDeps
  #known: { readonly map: ShardMap; readonly away: string; readonly topology: PortTopology } | null = null

  constructor(deps: TopologyDeps) {
    this.#deps = deps
  }

  of(map: ShardMap): PortTopology {
    const away = map.nodes.filter(({ name }) => this.#deps.isAway(name))
    const names = away.map(({ dirId }) => dirId).join()
    if (this.#known?.map !== map || this.#known.away !== names)
      this.#known = { map, away: names, topology: topologyOf(map, new Set(away), this.#deps) }
    return this.#known.topology
  }
}

function topologyOf(
  { nodes, groups, leaving, bytesMax }: ShardMap,
  away: ReadonlySet<MapNode>,
  { endpointOf, ownAddress }: TopologyDeps,
): PortTopology {
  const hosts = new Set(
    groups.flatMap(({ group, replicas }) => (group === 0 ? [] : replicas.map(({ node }) => node))),
  )
  // A node that rejoined with an empty data directory is briefly listed twice. The newer entry comes later in the list, so it wins.
  const byAddress = new Map(nodes.map((node) => [node.clientAddress, node]))
  const members = [...byAddress.values()].toSorted(
    (one, other) => compare(one.name, other.name) || compare(one.dirId, other.dirId),
  )
  const serving = members.filter(({ dirId }) => hosts.has(dirId) && !leaving.includes(dirId))
  const assignments = assignSlots(serving.map((node) => !away.has(node)))
  const endpoints = members.map((node) => ({
    id: node.dirId.padEnd(40, '0'),
    ...endpointOf(node),
    isAway: away.has(node),
    ranges: assignments[serving.indexOf(node)] ?? [],
  }))
  return {
    own: endpoints[members.findIndex(({ clientAddress }) => clientAddress === ownAddress)],
    endpoints,
    bytesMax,
  }
}

const compare = (one: string, other: string): number => (one < other ? -1 : Number(one > other))

/**
 * Returns the slot ranges of each node. An unreachable node's slots are spread over the other nodes until it returns, and no other slots
 * move. `present` flags the reachable nodes; if there are none, all are treated as reachable.
 */
export function assignSlots(present: readonly boolean[]): readonly (readonly SlotRange[])[] {
  const takers = [...present.keys()].filter((at) => present[at] === true || !present.includes(true))
  const assignments: SlotRange[][] = present.map(() => [])
  const give = (at: number, run: SlotRange): void => {
    const before = assignments[at]?.at(-1)
    if (run.last < run.first) return
    if (before?.last === run.first - 1)
      assignments[at]?.splice(-1, 1, { first: before.first, last: run.last })
    else assignments[at]?.push(run)
  }
  for (const [at, home] of split({ first: 0, last: limits.slots - 1 }, present.length).entries()) {
    if (takers.includes(at)) give(at, home)
    else for (const [index, part] of split(home, takers.length).entries()) give(takers[index] ?? 0, part)
  }
  return assignments
}

/** Splits a range into `count` ranges of nearly equal size. */
const split = ({ first, last }: SlotRange, count: number): SlotRange[] =>
  Array.from({ length: count }, (_, at) => ({
    first: first + Math.floor(((last - first + 1) * at) / count),
    last: first + Math.floor(((last - first + 1) * (at + 1)) / count) - 1,
  }))
