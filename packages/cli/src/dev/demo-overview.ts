// Marks stopped nodes in the cluster overview. Only `quorate dev` knows which processes are not running; `quorate doctor` has to guess why
// a node is unreachable.
import type { FindingOverview, NodeOverview, ProcessOverview } from '@quorate/page'
import { type SharedOverview, unreachableNode } from '../page/overview.ts'

export function withProcesses(
  overview: SharedOverview,
  processes: readonly ProcessOverview[],
): SharedOverview {
  const stopped = processes.filter(({ order }) => order === 'start').map(({ name }) => name)
  if (stopped.length === 0) return overview
  const finding: FindingOverview = {
    level: 'wrong',
    what: `${stopped.join(', ')} ${stopped.length === 1 ? 'is' : 'are'} stopped`,
    means:
      'a shard needs a majority of its replicas, such as two of three; without a majority it refuses requests, but loses no data',
    do: `press start below ${stopped.join(' or ')}`,
  }
  const isAboutStopped = ({ node }: FindingOverview): boolean =>
    stopped.length === processes.length || (node !== undefined && stopped.includes(node))
  return {
    ...overview,
    findings: [finding, ...overview.findings.filter((other) => !isAboutStopped(other))],
    nodes: overview.nodes.map((node) => (stopped.includes(node.name) ? stoppedNode(node.name) : node)),
  }
}

const stoppedNode = (name: string): NodeOverview => ({ ...unreachableNode(name), state: 'stopped' })
