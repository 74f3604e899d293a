// Computes how far each voter of a shard is from a majority, from the round trips that the nodes report.
import type { NodeStatus } from '@quorate/node'
import { META_GROUP } from '@quorate/protocol'
import type { ClusterInfo } from './finding.ts'

/** A voter is far if it exceeds the nearest voter by both bounds. The margin keeps the zones of one region, and noise, below that. */
const FAR_FACTOR = 2
const FAR_MARGIN_MS = 10

export interface ShardDistances {
  readonly group: number
  readonly leader: string
  /** The leader's round trip to a majority. */
  readonly leaderMs: number
  /** The voter that could lead now and is nearest to a majority, and its round trip. */
  readonly nearest: string
  readonly nearestMs: number
  /** The voters that are much farther from a majority than `nearest`. */
  readonly far: readonly string[]
  /** The other voters that could lead now. A voter whose distance is unknown is in neither list. */
  readonly near: readonly string[]
}

/** Omits the meta group, for which no request waits, and shards whose leader's distance is unknown. */
export function shardDistances({ nodes, view }: Pick<ClusterInfo, 'nodes' | 'view'>): ShardDistances[] {
  const serving = nodes.filter((node): node is NodeStatus => node.state === 'serving')
  const roundTripMs = roundTripsOf(serving)
  const barred =
    typeof view === 'string' ? [] : view.nodes.filter(({ state, drained }) => drained || state !== 'up')
  const mayLead = new Set(serving.filter(({ lowOnSpace }) => !lowOnSpace).map(({ id }) => id))
  for (const { name } of barred) mayLead.delete(name)
  return serving.flatMap(({ id: leader, shards }) =>
    shards.flatMap(({ group, role, voters }) => {
      if (group === META_GROUP || role !== 'leader') return []
      const known = voters
        .map((name) => ({ name, ms: majorityMs(name, voters, roundTripMs) }))
        .filter(({ ms }) => ms !== Infinity)
        .toSorted((one, other) => one.ms - other.ms)
      const own = known.find(({ name }) => name === leader)
      const nearest = known.find(({ name }) => mayLead.has(name))
      if (own === undefined || nearest === undefined) return []
      const farMs = Math.max(FAR_FACTOR * nearest.ms, nearest.ms + FAR_MARGIN_MS)
      const far = known.filter(({ ms }) => ms >= farMs).map(({ name }) => name)
      const near = known.filter(({ name, ms }) => ms < farMs && mayLead.has(name)).map(({ name }) => name)
      return [{ group, leader, leaderMs: own.ms, nearest: nearest.name, nearestMs: nearest.ms, far, near }]
    }),
  )
}

type RoundTrips = (from: string, to: string) => number

/** Returns the round trip within which `voter` hears from a majority, itself included, or Infinity if too few round trips are known. */
function majorityMs(voter: string, voters: readonly string[], roundTripMs: RoundTrips): number {
  const ascending = voters
    .map((to) => (to === voter ? 0 : roundTripMs(voter, to)))
    .toSorted((one, other) => one - other)
  return ascending[Math.floor(voters.length / 2)] ?? Infinity
}

/** A round trip counts only if both ends report it. A saturated node reports none, and its peers would take its delay for distance. */
function roundTripsOf(nodes: readonly NodeStatus[]): RoundTrips {
  const reported = new Map(
    nodes.map(({ id, nodes: peers }) => [
      id,
      new Map(peers.map(({ name, roundTripMs }) => [name, roundTripMs])),
    ]),
  )
  return (from, to) => {
    const [there, back] = [reported.get(from)?.get(to), reported.get(to)?.get(from)]
    return there === undefined || back === undefined ? Infinity : Math.min(there, back)
  }
}
