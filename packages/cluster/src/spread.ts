// Judges how well the copies of one group are spread over zones, hosts and machines (docs/internals/shards.md, "Placement of replicas").
import type { ClusterPlan, DirId, MapNode } from '@quorate/protocol'
import { machinesOf } from './machines.ts'

/** Where a node stands. Nodes with the same value may fail together. */
export interface FailureDomain {
  /** The labels `zone` and `host`. */
  readonly zone: string
  readonly host: string
  /** The host as far as an address tells it, too. */
  readonly machine: string
}

/**
 * Returns the spots of the nodes, in their order. Where nothing tells a value, the node is one of its own: its directory stands for it, with a mark
 * that keeps it apart from what people write.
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

/** Numbers spots so that those with the same number are equally good for any group: values that only one node has make no difference. */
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

/** Larger than the pairs among the replicas of a group, so that what matters more decides first. */
const WEIGHT = 1_024

/** What a better spread has to mend before a copy moves for it: something that labels say, or also two copies on one machine by its address. */
export const LABELS_PENALTY: number = WEIGHT ** 2
export const MACHINE_PENALTY = 1

/**
 * Returns how much is wrong with the spread; 0 = nothing. First comes what labels say: by how many replicas a zone exceeds what it may hold without
 * being a quorum of `size`, then the pairs on one host, then the pairs in one zone. Then comes what addresses tell: by how many replicas a machine
 * exceeds the same, then the pairs on one machine.
 *
 * Where hosts lie within zones this is a sum of convex functions over nested sets. For these, a choice that no exchange of one node betters is
 * the best of all, and one that grows by the best node each time stays the best. So the planner need not look further than one exchange.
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
