// Checks whether copies of a shard could fail together (docs/internals/shards.md, "Placement of replicas").
import type { NodeView } from '@quorate/client'
import { nodesOf } from '../ring.ts'
import { type Check, type ClusterInfo, type Finding, formatShards, withPlan } from './finding.ts'

interface FailureDomain {
  readonly kind: 'zone' | 'host'
  readonly where: 'in' | 'on'
  /**
   * Returns the node's failure domain, or undefined if it is unknown. Nodes on a loopback address, as in `quorate dev`, have no domain
   * because they all run locally.
   */
  readonly of: (node: NodeView) => string | undefined
}

const zones: FailureDomain = { kind: 'zone', where: 'in', of: ({ labels }) => labels['zone'] }
/** Falls back to the `host` label, because older nodes do not report `machine`. */
const hosts: FailureDomain = {
  kind: 'host',
  where: 'on',
  of: ({ labels, machine }) => machine ?? labels['host'],
}

export const sharedFailureDomains: Check = withPlan(({ nodes }, info) => [
  ...majorityInOneDomain(zones, nodes, info),
  ...majorityInOneDomain(hosts, nodes, info),
  ...pairsOnHost(nodes, info),
  ...unlabeledSharedHosts(nodes, info),
])

/** Reports shards that would lose their majority if a single zone or machine failed. */
function majorityInOneDomain(
  domain: FailureDomain,
  nodes: readonly NodeView[],
  { map }: ClusterInfo,
): Finding[] {
  const { kind, where } = domain
  const shared = colocation(domain, nodes, map).filter(
    ({ maxPerDomain, copies }) => copies > 1 && maxPerDomain * 2 > copies,
  )
  if (shared.length === 0) return []
  const isAll = shared.every(({ maxPerDomain, copies }) => maxPerDomain === copies)
  return [
    {
      level: 'advice',
      what: `${isAll ? 'all' : 'most'} copies of ${named(shared, map)} are ${where} one ${kind}`,
      means: isAll
        ? `if that ${kind} fails, all copies fail with it`
        : `if that ${kind} fails, the remaining copies cannot form a majority`,
      // Three failure domains are needed to keep a majority of copies out of any single domain. With only two, one domain always holds two
      // of the three copies.
      do: remedy(domain, nodes, isAll ? 2 : 3),
    },
  ]
}

/** Reports shards that have two of their five copies on one machine. */
function pairsOnHost(nodes: readonly NodeView[], { map }: ClusterInfo): Finding[] {
  // Skip moving shards, because a copy that moves between two nodes of one machine appears twice until the move ends.
  const shared = colocation(hosts, nodes, map).filter(
    ({ maxPerDomain, copies, isMoving }) => !isMoving && maxPerDomain > 1 && maxPerDomain * 2 <= copies,
  )
  if (shared.length === 0) return []
  return [
    {
      level: 'advice',
      what: `two copies of ${named(shared, map)} are on one host`,
      means: 'the affected shards survive the loss of that host, but not of a second one',
      do: remedy(hosts, nodes, Math.max(...shared.map(({ copies }) => copies))),
    },
  ]
}

/**
 * Reports nodes that run on the same kernel but that the cluster treats as separate machines, such as containers with their own addresses
 * or one host with two names.
 */
function unlabeledSharedHosts(nodes: readonly NodeView[], info: ClusterInfo): Finding[] {
  const boots = new Map(
    info.nodes.map((node) => [node.id, node.state === 'unreachable' ? undefined : node.machineBoot]),
  )
  const placed = nodes.filter((node) => hosts.of(node) !== undefined)
  return [...new Set(boots.values())].flatMap((boot): Finding[] => {
    const colocated = boot == null ? [] : placed.filter(({ name }) => boots.get(name) === boot)
    if (new Set(colocated.map(hosts.of)).size < 2) return []
    const names = colocated.map(({ name }) => name)
    return [
      {
        level: 'advice',
        what: `${names.join(', ')} run on one machine, but their addresses and labels do not show it`,
        means:
          'the cluster may put several copies of a shard on that machine, where they would fail together',
        do: `give each of them the same label, as in: quorate node label ${names[0]} host=NAME`,
      },
    ]
  })
}

interface Colocation {
  readonly group: number
  readonly copies: number
  /** The largest number of copies in a single failure domain. */
  readonly maxPerDomain: number
  readonly isMoving: boolean
}

function colocation(
  domain: FailureDomain,
  nodes: readonly NodeView[],
  map: ClusterInfo['map'],
): Colocation[] {
  const domains = new Map(nodes.map((node) => [node.name, domain.of(node)]))
  return map.groups.map(({ group, change }) => {
    const found = nodesOf(map, group).map((name) => domains.get(name))
    const alike = found.map((one) => (one === undefined ? 1 : found.filter((other) => other === one).length))
    return { group, copies: found.length, maxPerDomain: Math.max(1, ...alike), isMoving: change != null }
  })
}

const named = (shared: readonly Colocation[], map: ClusterInfo['map']): string =>
  shared.length === map.groups.length ? 'each shard' : formatShards(shared.map(({ group }) => group))

/** Returns advice for spreading the copies, given that this requires `needed` failure domains. */
function remedy(domain: FailureDomain, nodes: readonly NodeView[], needed: number): string {
  const count = (some: readonly NodeView[]): number =>
    new Set(some.flatMap((node) => domain.of(node) ?? [])).size
  const lost = nodes.filter(({ state }) => state === 'lost')
  if (count(nodes.filter((node) => !lost.includes(node))) >= needed)
    return 'check whether the copies will be spread out: quorate rebalance plan'
  const add = `add nodes ${domain.where} another ${domain.kind}`
  return count(nodes) >= needed
    ? `start ${lost.map(({ name }) => name).join(', ')} again, or ${add}; the copies are then spread again`
    : `${add}; set a node's location with "quorate node label"`
}
