// Adds to the picture of a cluster what only `quorate dev` knows: which nodes do not run. `quorate doctor` has to guess why a node is silent.
import type { FindingPicture, NodePicture, ProcessPicture } from '@quorate/page'
import { type ClusterPicture, unreachableNode } from '../page/picture.ts'

export function withProcesses(picture: ClusterPicture, processes: readonly ProcessPicture[]): ClusterPicture {
  const stopped = processes.filter(({ order }) => order === 'start').map(({ name }) => name)
  if (stopped.length === 0) return picture
  const finding: FindingPicture = {
    level: 'wrong',
    what: `${stopped.join(', ')} ${stopped.length === 1 ? 'is' : 'are'} stopped`,
    means:
      'a shard needs a majority of its replicas, such as two of three; without a majority it refuses requests, but loses no data',
    do: `press start below ${stopped.join(' or ')}`,
  }
  const isAboutStopped = ({ node }: FindingPicture): boolean =>
    stopped.length === processes.length || (node !== undefined && stopped.includes(node))
  return {
    ...picture,
    findings: [finding, ...picture.findings.filter((other) => !isAboutStopped(other))],
    nodes: picture.nodes.map((node) => (stopped.includes(node.name) ? stoppedNode(node.name) : node)),
  }
}

const stoppedNode = (name: string): NodePicture => ({ ...unreachableNode(name), state: 'stopped' })
