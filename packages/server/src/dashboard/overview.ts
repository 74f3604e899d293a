// Builds the dashboard's cluster overview from the nodes' status reports and histories.
import { cacheTotals, checks, type ClusterInfo, drainStates, fullDisks, runChecks } from '@quorate/inspection'
import type { NodeStatus } from '@quorate/node'
import type { FindingOverview, NodeOverview, NodeFigures, ClusterOverview } from '@quorate/dashboard'
import { META_GROUP } from '@quorate/protocol'
import { unknownFigures } from './activity.ts'
import { type MergedHistory, mergeHistories } from './history.ts'
import { replicaMovesOf, slotMovesOf } from './moves.ts'
import { placementOf } from './placement.ts'
import { withoutShards } from './starting-shards.ts'

const POLL_INTERVAL_MS = 1000
/** Each poll queries every node, so the interval grows with the size of the cluster. */
const POLL_INTERVAL_MS_PER_NODE = 10

/** The fields of the overview that are the same for all viewers. */
export type SharedOverview = Omit<ClusterOverview, 'showsKeys' | 'servedBy' | 'demo'>

/** `reportsMissingPlan` controls whether an unreadable cluster plan is listed as a finding. `starting` shards get none. */
export function buildOverview(
  info: ClusterInfo,
  { history, activity, figuresOf }: MergedHistory,
  reportsMissingPlan: boolean,
  starting: ReadonlySet<number> = new Set(),
): SharedOverview {
  const [first] = info.nodes
  if (first?.state === 'unreachable' && info.nodes.every(({ state }) => state === 'unreachable'))
    return unreachableOverview(
      info.nodes.map(({ id }) => id),
      first.error,
    )
  // The plan is always unreadable while the meta group has no leader. Another finding reports that outage, so advice about the plan would
  // only mislead.
  const missesPlan =
    reportsMissingPlan && info.shards.some(({ group, leader }) => group === META_GROUP && leader !== null)
  const findings = runChecks(withoutShards(info, starting)).filter(
    ({ check }) => missesPlan || check !== 'plan is seen',
  )
  const placement = placementOf(info)
  const shards = info.shards.filter(({ group }) => group !== META_GROUP)
  const shortOfSpace = new Set(fullDisks(info).map(({ node }) => node))
  const drains = drainStates(info.nodes)
  return {
    askAgainMs: Math.max(POLL_INTERVAL_MS, info.nodes.length * POLL_INTERVAL_MS_PER_NODE),
    findings,
    checks: Object.keys(checks).length,
    shards: shards.length,
    servedShards: shards.filter(({ group, leader }) => leader !== null || starting.has(group)).length,
    totals: placement.some(({ keys }) => keys !== null) ? cacheTotals(info.nodes, info.map) : null,
    activity,
    history,
    placement,
    replicaMoves: replicaMovesOf(info),
    slotMoves: slotMovesOf(info),
    nodes: info.nodes.map((node) => {
      const drain = drains.get(node.id)
      const drainField = drain === undefined ? {} : { drain }
      if (node.state === 'unreachable') return { ...unreachableNode(node.id), ...drainField }
      return {
        ...nodeOverview(node, figuresOf(node.id)),
        ...drainField,
        ...(shortOfSpace.has(node.id) && { isDiskShort: true }),
      }
    }),
  }
}

/** The status has the disk's latency and the memory, also that of a node without a history. */
function nodeOverview(node: NodeStatus, rates: NodeFigures): NodeOverview {
  return {
    ...rates,
    name: node.id,
    state: node.state,
    leads: node.shards.filter(({ group, role }) => group !== META_GROUP && role === 'leader').length,
    ...(node.httpAddress === null && { lacksOperatorPort: true }),
    diskMs: node.log.meanWriteMs,
    isDiskFull: node.lowOnSpace,
    ...(node.disk !== undefined && { disk: node.disk }),
    memoryBytes: node.memory.usedBytes,
    memoryBytesMax: node.memory.limitBytes,
  }
}

/** Returns the overview to show while no node is reachable. */
export function unreachableOverview(names: readonly string[], reason: string): SharedOverview {
  const finding: FindingOverview = {
    check: 'nodes answer',
    level: 'wrong',
    what: 'no node is reachable',
    means: reason,
    do: 'start the nodes; all acknowledged writes are on their disks',
  }
  const nodes = names.map(unreachableNode)
  return {
    askAgainMs: POLL_INTERVAL_MS,
    findings: [finding],
    checks: 0,
    shards: 0,
    servedShards: 0,
    nodes,
    totals: null,
    activity: null,
    history: mergeHistories([]).history,
    placement: [],
    replicaMoves: null,
    slotMoves: null,
  }
}

export const unreachableNode = (name: string): NodeOverview => ({
  name,
  state: 'unreachable',
  leads: null,
  ...unknownFigures,
  isDiskFull: false,
  memoryBytesMax: null,
})
