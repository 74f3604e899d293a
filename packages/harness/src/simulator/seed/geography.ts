// Where the nodes of a seed stand. Far apart and on slow disks, a leader has many entries and read rounds in flight when a fault strikes.
//
// In a third of the slow seeds, one node or all nodes stand in other regions, up to 50 ms away. Many slow seeds also lose, duplicate or
// reorder frames until the faults are healed.
import type { Violation } from '../../shared/check/violation.ts'
import type { SeededRandom } from '../../shared/seeded-random.ts'
import type { LinkDelays } from '../cluster/network-conditions.ts'

export interface Geography {
  /** In `zones`, all nodes are a few ms apart. In `regions`, one node or all nodes are tens of ms from the others. */
  readonly kind: 'zones' | 'regions'
  readonly linkDelays: LinkDelays
  /** The shortest time of a sync on each node, in ms. A sync takes up to twice as long. */
  readonly syncMs: Readonly<Record<string, number>>
}

const REGIONS_PROBABILITY = 1 / 3
/** The delays of one direction. */
const ZONE_MS = [0.5, 4] as const
const REGION_MS = [10, 35] as const
/** Each direction of a link differs from the run's usual delay by a factor of its own. */
const ASYMMETRY = [0.6, 1.4] as const
const SYNC_MS = [1, 6] as const
/** The minimums of these workloads need many calls or lasting leases. The others only ask that some call succeeds. */
const RATE_DEPENDENT = new Set(['limits', 'loads', 'locks', 'serial-order', 'tags', 'tracking', 'watch'])

/** Whether a missed minimum also fails a run between regions, in which calls are few. */
export const isDemandedBetweenRegions = ({ checker }: Violation): boolean => !RATE_DEPENDENT.has(checker)

export function drawGeography(
  random: SeededRandom,
  nodes: readonly string[],
  areAllRemote = false,
): Geography {
  const kind = random.chance(REGIONS_PROBABILITY) || areAllRemote ? 'regions' : 'zones'
  const [zoneMs, regionMs] = [random.between(...ZONE_MS), random.between(...REGION_MS)]
  // With one remote node, the others form a quick majority, unless the remote node leads. The first three nodes are never spares.
  const remote =
    kind === 'zones' ? [] : random.chance(0.5) || areAllRemote ? nodes : [random.pick(nodes.slice(0, 3))]
  const delayMs = (from: string, to: string): number => {
    const usualMs = remote.includes(from) || remote.includes(to) ? regionMs : zoneMs
    return rounded(usualMs * random.between(...ASYMMETRY))
  }
  const byNode = <Value>(valueOf: (node: string) => Value): Record<string, Value> =>
    Object.fromEntries(nodes.map((node) => [node, valueOf(node)]))
  return {
    kind,
    linkDelays: byNode((from) => byNode((to) => (from === to ? 0 : delayMs(from, to)))),
    syncMs: byNode(() => rounded(random.between(...SYNC_MS))),
  }
}

export function describeGeography({ kind, linkDelays, syncMs }: Geography): string {
  const delays = Object.values(linkDelays).flatMap((row) => Object.values(row).filter((ms) => ms > 0))
  return `${kind}: links of ${rangeOf(delays)} ms each way, syncs of at least ${rangeOf(Object.values(syncMs))} ms`
}

const rounded = (ms: number): number => Math.round(ms * 10) / 10

const rangeOf = (numbers: readonly number[]): string => `${Math.min(...numbers)} to ${Math.max(...numbers)}`
