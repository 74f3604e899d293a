// Checks whether copies of a shard could fail together (docs/internals/shards.md, "Placement of replicas").
import type { ClusterView, NodeView } from '@quorate/client'
import { sum } from '../cluster/cache-totals.ts'
import { nodesOf } from '../cluster/ring.ts'
import { type Check, type ClusterInfo, type Finding, formatShards, withPlan } from './finding.ts'
import {
  hasSpaceForShard,
  isAbsent,
  isFormerDirectory,
  placeCopies,
  receiversOf,
  startAgain,
  startNewNodes,
} from './repair-steps.ts'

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
const hosts: FailureDomain = { kind: 'host', where: 'on', of: ({ machine }) => machine ?? undefined }

export const sharedFailureDomains: Check = withPlan((view, info) => [
  ...majorityInOneDomain(zones, view, info),
  ...majorityInOneDomain(hosts, view, info),
  ...pairsOnHost(view, info),
  ...unlabeledSharedHosts(view.nodes, info),
])

/** Reports shards that would lose their majority if a single zone or machine failed. */
function majorityInOneDomain(domain: FailureDomain, view: ClusterView, info: ClusterInfo): Finding[] {
  const { map } = info
  const { kind, where } = domain
  const shared = colocation(domain, view.nodes, map).filter(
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
      do: remedy(domain, view, info, shared, (copies) => (isAll ? copies - 1 : Math.floor(copies / 2))),
    },
  ]
}

/** Reports shards that have two of their five copies on one machine. */
function pairsOnHost(view: ClusterView, info: ClusterInfo): Finding[] {
  const { map } = info
  // Skip moving shards, because a copy that moves between two nodes of one machine appears twice until the move ends.
  const shared = colocation(hosts, view.nodes, map).filter(
    ({ maxPerDomain, copies, isMoving }) => !isMoving && maxPerDomain > 1 && maxPerDomain * 2 <= copies,
  )
  if (shared.length === 0) return []
  return [
    {
      level: 'advice',
      what: `two copies of ${named(shared, map)} are on one host`,
      means: 'the affected shards survive the loss of that host, but not of a second one',
      do: remedy(hosts, view, info, shared, () => 1),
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
    const [first] = names
    return [
      {
        level: 'advice',
        what: `${names.join(', ')} run on one machine, but their addresses and labels do not show it`,
        means:
          'the cluster may put several copies of a shard on that machine, where they would fail together',
        do: `give them one label: ${names.map((name) => `quorate node label ${name} host=${first}`).join(' && ')}`,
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

/** Returns advice for spreading the copies of `shared`, so that no domain holds more than `perDomainMax` of a shard's copies. */
function remedy(
  domain: FailureDomain,
  view: ClusterView,
  info: ClusterInfo,
  shared: readonly Colocation[],
  perDomainMax: (copies: number) => number,
): string {
  const { kind, where } = domain
  // Counting the domains is not enough: five copies on five nodes have a majority in one zone if three of the nodes are there.
  const suffice = (nodes: readonly NodeView[]): boolean => {
    const domains = nodes.flatMap((node) => domain.of(node) ?? [])
    const sizes = [...new Set(domains)].map((one) => domains.filter((other) => other === one).length)
    return shared.some(
      ({ copies }) => sum(sizes.map((size) => Math.min(size, perDomainMax(copies)))) >= copies,
    )
  }
  const receivers = receiversOf(view, info)
  const full = receivers.filter(({ name }) =>
    shared.every(
      ({ group }) => !nodesOf(info.map, group).includes(name) && !hasSpaceForShard(name, group, info),
    ),
  )
  if (suffice(receivers) && !suffice(receivers.filter((node) => !full.includes(node))))
    return `free space on the disk of ${full.map(({ name }) => name).join(', ')}, which must keep twice its reserve beside a copy`
  // A moving shard has its old and its new copies, so its spread cannot be judged until the move ends.
  if (suffice(receivers) || shared.some(({ isMoving }) => isMoving))
    return placeCopies(view, view.replaceAfterMs > 0 || view.underWay.length + view.next.length > 0)
  const add = `${where} another ${kind}, ${startNewNodes(info)}${kind === 'zone' ? ' and that zone in --labels' : ''}`
  const absent = view.nodes.filter((node) => isAbsent(node) && !node.drained && !isFormerDirectory(node))
  return suffice([...receivers, ...absent])
    ? `${startAgain(absent.map(({ name }) => name))}; otherwise, ${add}`
    : `${add}; if a node's ${kind} is wrong, correct it with "quorate node label"`
}
