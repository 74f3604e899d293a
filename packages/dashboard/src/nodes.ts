// Chooses and groups the nodes of the cluster's picture.
import { pluralize } from '@quorate/inspection/browser'
import { shortList } from './format.ts'
import type { ClusterOverview, CopyOverview, NodeOverview, ShardOverview } from './overview.ts'

/** The maximum number of nodes shown in detail. A larger cluster is also drawn as one square per node. */
export const NODES_MAX = 12
/** Nodes report at slightly different moments, so a healthy follower under load appears to be a few log entries behind. */
const LAG_NORMAL_MAX = 100

export const isTroubled = ({ state, isDiskFull }: NodeOverview): boolean => state !== 'serving' || isDiskFull

/** Names a fault and a drain. Only a node with neither is called `serving`. */
export const stateOf = (node: NodeOverview): string =>
  [faultOf(node), node.drain].filter((word) => word !== undefined).join(', ') || node.state

function faultOf({ state, isDiskFull, isDiskShort = false }: NodeOverview): string | undefined {
  if (state !== 'serving') return state
  return isDiskFull ? 'disk full' : isDiskShort ? 'disk nearly full' : undefined
}

export const toneOf = (node: NodeOverview): 'good' | 'warn' | 'bad' =>
  isTroubled(node) ? 'bad' : stateOf(node) === 'serving' ? 'good' : 'warn'

export type CopyState = 'leader' | 'follower' | 'behind' | 'down'

export const copyStateOf = ({ role, lag }: CopyOverview): CopyState =>
  role === 'learner' || (role === 'follower' && (lag ?? 0) > LAG_NORMAL_MAX) ? 'behind' : role

export const isSettled = ({ leader, slots, slotsPlanned, copies }: ShardOverview): boolean =>
  leader !== null &&
  slots === slotsPlanned &&
  copies.every((copy) => ['leader', 'follower'].includes(copyStateOf(copy)))

export const operationsOf = ({ readsPerSecond, writesPerSecond }: NodeOverview): number | null =>
  readsPerSecond === null ? null : readsPerSecond + (writesPerSecond ?? 0)

/**
 * Selects the node with this exact name, or else nodes whose names contain it, preferring unhealthy and then busy nodes. The result keeps
 * the original order.
 */
export function chooseNodes(nodes: readonly NodeOverview[], name: string): readonly NodeOverview[] {
  const exact = nodes.filter((node) => node.name === name)
  if (exact.length > 0) return exact
  const named = nodes.filter((node) => node.name.toLowerCase().includes(name.trim().toLowerCase()))
  const chosen = new Set(
    named.toSorted((one, other) => urgencyOf(other) - urgencyOf(one)).slice(0, NODES_MAX),
  )
  return named.filter((node) => chosen.has(node))
}

const urgencyOf = (node: NodeOverview): number =>
  ({ bad: Number.MAX_VALUE, warn: Number.MAX_VALUE / 2, good: operationsOf(node) ?? 0 })[toneOf(node)]

type NodeReports = readonly { readonly node: string }[]

const nodesWithout = (reports: NodeReports, nodes: readonly NodeOverview[]): readonly NodeOverview[] =>
  nodes.filter(({ name }) => reports.every(({ node }) => node !== name))

/** Names the nodes that have sent these reports: `n1`, `all nodes` or `3 of 4 nodes`. */
export function reportersOf({ nodes, servedBy }: ClusterOverview, reports: NodeReports): string {
  const missing = nodesWithout(reports, nodes).length
  return (
    servedBy ??
    (missing === 0 ? 'all nodes' : `${nodes.length - missing} of ${pluralize(nodes.length, 'node')}`)
  )
}

const whyUnreported = ({ state, lacksOperatorPort = false }: NodeOverview): string =>
  lacksOperatorPort ? 'runs without --http' : state === 'serving' ? 'no answer' : state

/** Says which nodes the reports of events, clients or hot keys lack, and why. Returns null if every node has reported. */
export function describeMissingReports(
  { nodes, servedBy }: ClusterOverview,
  reports: NodeReports,
): string | null {
  const missing = nodesWithout(reports, nodes)
  if (missing.length === 0) return null
  if (servedBy !== undefined)
    return `Only ${servedBy} is included. Each other node has a page of its own, if it runs with --http.`
  return `Not included: ${shortList(missing.map((node) => `${node.name} (${whyUnreported(node)})`))}.`
}

export interface NodeGroup {
  /** Empty if all nodes form one group. */
  readonly title: string
  readonly nodes: readonly NodeOverview[]
}

/** Groups by zone if there are zones, and otherwise by machine if nodes share machines. */
export function groupNodes(nodes: readonly NodeOverview[]): NodeGroup[] {
  const by = nodes.some(({ zone }) => typeof zone === 'string') ? 'zone' : 'machine'
  const titleOf = (node: NodeOverview): string => `${by} ${node[by] ?? 'unknown'}`
  const titles = [...new Set(nodes.map(titleOf))].toSorted()
  if (by === 'machine' && (titles.length === 1 || titles.length === nodes.length))
    return [{ title: '', nodes }]
  return titles.map((title) => ({ title, nodes: nodes.filter((node) => titleOf(node) === title) }))
}
