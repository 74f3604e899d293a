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
  const finding: FindingOverview = {
    level: 'wrong',
    what: `${stopped.join(', ')} ${stopped.length === 1 ? 'is' : 'are'} stopped`,
    means:
      'a shard needs a majority of its replicas, such as two of three; without a majority it refuses requests, but loses no data',
    do: `press Start on ${stopped.join(' or ')}`,
  }
  const isAboutStopped = ({ node }: FindingOverview): boolean =>
    stopped.length === processes.length || (node !== undefined && stopped.includes(node))
  return {
    ...overview,
    findings: [finding, ...overview.findings.filter((other) => !isAboutStopped(other))],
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

const stoppedNode = (node: NodeOverview): NodeOverview => ({
  ...node,
  ...unreachableNode(node.name),
  state: 'stopped',
})
