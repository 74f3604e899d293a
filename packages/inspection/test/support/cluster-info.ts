// The state of a sound cluster as `quorate doctor` fetches it, for tests that change one fact.
import type { ClusterView } from '@quorate/client'
import { listNodes, summariseShards } from '../../src/cluster/cluster-status.ts'
import type { ClusterInfo } from '../../src/doctor/finding.ts'
import { FakeAdmin, nodeView } from './fake-admin.ts'
import { answered, nodeStatus, shardMap, shardStatus } from './reports.ts'

export const names = ['n1', 'n2', 'n3']
export type Change = Partial<Omit<ClusterInfo, 'view'>> & { readonly view?: Partial<ClusterView> | string }

export const reports = names.map((name, index) =>
  answered(
    nodeStatus(
      name,
      [0, 1, 2, 3].map((group) =>
        shardStatus(group, Math.max(0, group - 1) === index ? 'leader' : 'follower', { voters: names }),
      ),
    ),
  ),
)
export const soundView: ClusterView = {
  ...new FakeAdmin().current,
  nodes: names.map((name) => nodeView(name)),
}

/** Returns the facts of three sound nodes with three shards, but for what a test changes. */
export function infoWith({ view = {}, ...change }: Change = {}): ClusterInfo {
  const nodes = change.nodes ?? listNodes(reports)
  const map = change.map ?? shardMap([names, names, names], names)
  const seen = typeof view === 'string' ? view : { ...soundView, ...view }
  return { map, nodes, shards: summariseShards(nodes, map), ...change, view: seen }
}

export const withNode = (index: number, fields: object) =>
  listNodes(reports).map((node, at) => (at === index ? { ...node, ...fields } : node)) as ClusterInfo['nodes']
export const viewOf = (fields: Parameters<typeof nodeView>[1]) => ({
  view: { nodes: [nodeView('n1'), nodeView('n2'), nodeView('n3', fields)] },
})
