// Scores how well a group's replicas are spread over zones, hosts and machines (docs/internals/shards.md, "Placement of replicas").
//
// A new replica avoids all the problems that the penalty counts, and among equal nodes goes to the least loaded. An existing replica
// moves to fix any of them. The planner never causes such a problem to even out load, so a node that is alone on its machine may host
// more than others. In a cluster with labels, a new node can report its labels only after it has joined, and gets no replica before
// that, for up to 10 s.
import type { ClusterPlan, DirId, MapNode } from '@quorate/protocol'
import { machinesOf } from './machines.ts'

/** A node's location. Nodes with the same value in any field may fail together. */
export interface FailureDomain {
  /** The labels `zone` and `host`. */
  readonly zone: string
  readonly host: string
  /** Like `host`, but inferred from the node's address if there is no label. */
  readonly machine: string
}

/**
 * Returns the failure domain of each node, in order. An unknown value is replaced by a unique one: the node's directory id, with a prefix
 * that keeps it from colliding with labels.
 */
export function failureDomainsOf(nodes: readonly MapNode[], labels: ClusterPlan['labels']): FailureDomain[] {
  const machines = machinesOf(nodes, labels)
  return nodes.map(({ dirId }) => {
    const own = uniqueDomain(dirId)
    const { zone = own, host = own } = labels[dirId] ?? {}
    return { zone, host, machine: machines.get(dirId) ?? own }
  })
}

const uniqueDomain = (dirId: DirId): string => `\0${dirId}`

/**
 * Returns a function that assigns class numbers to failure domains. Domains in the same class are equally good for any group, because they
 * differ only in values that are unique to one node.
 */
export function classifyDomains(domains: readonly FailureDomain[]): (domain: FailureDomain) => number {
  const fields = ['zone', 'host', 'machine'] as const
  const counts = fields.map((field) => {
    const nodes = new Map<string, number>()
    for (const domain of domains) nodes.set(domain[field], (nodes.get(domain[field]) ?? 0) + 1)
    return nodes
  })
  const kinds = new Map<string, number>()
  return (domain) => {
    const shared = fields.map((field, at) => counts[at]?.get(domain[field]) !== 1 && domain[field])
    if (shared.every((value) => value === false)) return 0
    const key = JSON.stringify(shared)
    const kind = kinds.get(key) ?? kinds.size + 1
    kinds.set(key, kind)
    return kind
  }
}

/**
 * The factor between penalty criteria. It exceeds the number of replica pairs in a group, so a more important criterion always dominates.
 */
const WEIGHT = 1_024

/**
 * Returns a penalty for the spread of the replicas; 0 is ideal. The criteria, most important first:
 * 1. the number of replicas by which a `zone` exceeds half of `size`
 * 2. pairs of replicas with the same `host` label
 * 3. pairs with the same `zone` label
 * 4. like 1, but for machines inferred from addresses
 * 5. pairs on the same machine
 *
 * If hosts nest within zones, this is a sum of convex functions over nested sets. A placement that no single swap improves is then optimal,
 * and greedily adding the best node keeps it optimal, so the planner only has to consider single swaps.
 */
export function spreadPenalty(domains: readonly FailureDomain[], size: number): number {
  let maxInZone = 0
  let maxOnMachine = 0
  let pairsInZone = 0
  let pairsOnHost = 0
  let pairsOnMachine = 0
  for (let at = 0; at < domains.length; at += 1) {
    const { zone, host, machine } = domains[at] as FailureDomain
    let inZone = 1
    let onMachine = 1
    for (let before = 0; before < at; before += 1) {
      const other = domains[before] as FailureDomain
      if (other.zone === zone) inZone += 1
      if (other.host === host) pairsOnHost += 1
      if (other.machine === machine) onMachine += 1
    }
    pairsInZone += inZone - 1
    pairsOnMachine += onMachine - 1
    if (inZone > maxInZone) maxInZone = inZone
    if (onMachine > maxOnMachine) maxOnMachine = onMachine
  }
  const tolerated = Math.floor(size / 2)
  const labelled = (Math.max(0, maxInZone - tolerated) * WEIGHT + pairsOnHost) * WEIGHT + pairsInZone
  return (labelled * WEIGHT + Math.max(0, maxOnMachine - tolerated)) * WEIGHT + pairsOnMachine
}
