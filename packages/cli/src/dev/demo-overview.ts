// Marks stopped nodes in the cluster overview. Only `quorate dev` knows which processes are not running; `quorate doctor` has to guess why
// a node is unreachable.
import type { FindingOverview, NodeOverview, ProcessOverview } from '@quorate/dashboard'
import { type SharedOverview, unreachableNode, unreachableOverview } from '@quorate/server'

export function withProcesses(polled: SharedOverview, processes: readonly ProcessOverview[]): SharedOverview {
  const stopped = processes.filter(({ order }) => order === 'start').map(({ name }) => name)
  if (stopped.length === 0) return polled
  // The poll may be a second older than the kill of the last node.
  const names = polled.nodes.map(({ name }) => name)
  const isOutdated = polled.totals !== null && names.every((name) => stopped.includes(name))
  const overview = isOutdated ? unreachableOverview(names, 'all nodes are stopped') : polled
  // A node that was removed while it was stopped is no longer listed, and needs no finding.
  const members = overview.nodes.filter(({ name }) => stopped.includes(name))
  const needed = members.filter(({ drain }) => drain !== 'drained').map(({ name }) => name)
  const findings = [
    ...(needed.length === 0 ? [] : [stoppedFinding(needed, processes)]),
    ...members.filter(({ drain }) => drain === 'drained').map(drainedFinding),
  ]
  const isAboutStopped = ({ node }: FindingOverview): boolean =>
    stopped.length === processes.length || (node !== undefined && stopped.includes(node))
  return {
    ...overview,
    findings: [...findings, ...overview.findings.filter((other) => !isAboutStopped(other))],
    nodes: overview.nodes.map((node) => (stopped.includes(node.name) ? stoppedNode(node) : node)),
    placement: overview.placement.map((shard) => ({
      ...shard,
      leader: shard.leader !== null && stopped.includes(shard.leader) ? null : shard.leader,
      copies: shard.copies.map((copy) =>
        stopped.includes(copy.node) ? { ...copy, role: 'down', lag: null } : copy,
      ),
    })),
  }
}

const stoppedFinding = (
  names: readonly string[],
  processes: readonly ProcessOverview[],
): FindingOverview => ({
  check: 'nodes run',
  level: 'wrong',
  what: `${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} stopped`,
  means: [
    ...processes.filter(({ name }) => names.includes(name)).flatMap(({ exit }) => exit ?? []),
    'a shard needs a majority of its replicas, such as two of three; without a majority it refuses requests, but loses no data',
  ].join('; '),
  do: `press Start on ${names.join(' or ')}`,
})

const drainedFinding = ({ name }: NodeOverview): FindingOverview => ({
  check: 'drained nodes go',
  level: 'wrong',
  node: name,
  what: `${name} is drained and stopped`,
  means: 'no shard needs it, but the cluster counts as degraded until it returns or is removed',
  do: `quorate node remove ${name}; to use it again, start it, and run "quorate node undrain ${name}"`,
})

const stoppedNode = (node: NodeOverview): NodeOverview => ({
  ...node,
  ...unreachableNode(node.name),
  state: 'stopped',
})
