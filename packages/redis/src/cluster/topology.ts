// Says which node a client in cluster mode asks for which slots. Any node answers for all keys, so each gets an even share, whichever
// shards it leads: the slots of a shard are in thousands of runs, and a client reads the list again whenever something fails.
import { limits, type MapNode, type ShardMap } from '@quorate/protocol'

/** Slots in a row. */
export interface SlotRange {
  readonly first: number
  readonly last: number
}

export const slotsIn = (ranges: readonly SlotRange[]): number =>
  ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0)

export const hasSlot = (ranges: readonly SlotRange[], slot: number): boolean =>
  ranges.some(({ first, last }) => first <= slot && slot <= last)

export const ALL_SLOTS: readonly SlotRange[] = [{ first: 0, last: limits.slots - 1 }]

/** Returns the parts of the runs that lie in `range`. */
export const rangesWithin = (ranges: readonly SlotRange[], range: SlotRange): SlotRange[] =>
  ranges
    .map(({ first, last }) => ({ first: Math.max(first, range.first), last: Math.min(last, range.last) }))
    .filter(({ first, last }) => first <= last)

export interface NodeEndpoint {
  /** 40 digits, as Redis has them. */
  readonly id: string
  readonly host: string
  readonly port: number
  /** Others have its share until it is back. */
  readonly isAway: boolean
  /** The slots for which clients shall ask this node, ascending. None for one that hosts no shard. */
  readonly ranges: readonly SlotRange[]
}

export interface Topology {
  /** Undefined if the map does not know the node that answers. */
  readonly own: NodeEndpoint | undefined
  /** The same order at each node. */
  readonly endpoints: readonly NodeEndpoint[]
  /** How much the cluster keeps, in bytes; 0: no limit. */
  readonly bytesMax: number
}

export interface TopologyDeps {
  /** Returns where Redis clients reach a node. */
  readonly endpointOf: (node: Pick<MapNode, 'name' | 'clientAddress'>) => Pick<NodeEndpoint, 'host' | 'port'>
  /** Returns true for the name of a node that was not heard lately. */
  readonly isAway: (name: string) => boolean
  /** The address of the node that answers, for clients of Quorate. */
  readonly ownAddress: string
}

/** Keeps the layout until the map changes, or a node goes or comes back. */
export class TopologyCache {
  readonly #deps: TopologyDeps
  #known: { readonly map: ShardMap; readonly away: string; readonly topology: Topology } | null = null

  constructor(deps: TopologyDeps) {
    this.#deps = deps
  }

  of(map: ShardMap): Topology {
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
): Topology {
  const hosts = new Set(
    groups.flatMap(({ group, replicas }) => (group === 0 ? [] : replicas.map(({ node }) => node))),
  )
  // A node that came back with an empty directory is there twice for a while. The newer one is behind the older one.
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
 * Returns the slots of each node. One that goes away leaves those of the others where they are, and gets its own again when it comes back.
 * `present`: who is there; if nobody seems to be, all count as present.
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

/** Returns so many even parts of a run. */
const split = ({ first, last }: SlotRange, count: number): SlotRange[] =>
  Array.from({ length: count }, (_, at) => ({
    first: first + Math.floor(((last - first + 1) * at) / count),
    last: first + Math.floor(((last - first + 1) * (at + 1)) / count) - 1,
  }))
