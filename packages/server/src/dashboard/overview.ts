// Builds the dashboard's cluster overview from the nodes' status reports.
import {
  cacheTotals,
  checks,
  type ClusterInfo,
  drainStates,
  fullDisks,
  isStandaloneMode,
  type NodeRates,
  ratesBetween,
  runChecks,
  type Sample,
} from '@quorate/inspection'
import type { NodeStatus } from '@quorate/node'
import type { FindingOverview, NodeOverview, ClusterOverview } from '@quorate/dashboard'
import { META_GROUP } from '@quorate/protocol'
import { activityBetween } from './activity.ts'
import { replicaMovesOf, slotMovesOf } from './moves.ts'
import { placementOf } from './placement.ts'

const POLL_INTERVAL_MS = 1000
/** Each poll queries every node, so the interval grows with the size of the cluster. */
const POLL_INTERVAL_MS_PER_NODE = 10

/** The fields of the overview that are the same for all viewers. */
export type SharedOverview = Omit<ClusterOverview, 'showsKeys' | 'servedBy' | 'demo'>

/**
 * `before` is the sample of the previous overview, or null for the first overview, which then has no rates. `reportsMissingPlan` controls
 * whether an unreadable cluster plan is listed as a finding.
 */
export function buildOverview(
  info: ClusterInfo,
  before: Sample | null,
  now: Sample,
  reportsMissingPlan: boolean,
): SharedOverview {
  // The plan is always unreadable while the meta group has no leader. Another finding reports that outage, so advice about the plan would
  // only mislead.
  const missesPlan =
    reportsMissingPlan && info.shards.some(({ group, leader }) => group === META_GROUP && leader !== null)
  const found = runChecks(info).filter(({ check }) => missesPlan || check !== 'plan is seen')
  const rates = new Map(ratesBetween(before, now).nodes.map((node) => [node.id, node]))
  const shards = info.shards.filter(({ group }) => group !== META_GROUP)
  const shortOfSpace = new Set(fullDisks(info).map(({ node }) => node))
  const drains = drainStates(info.nodes)
  return {
    askAgainMs: Math.max(POLL_INTERVAL_MS, info.nodes.length * POLL_INTERVAL_MS_PER_NODE),
    findings: found.map(({ check: _check, ...finding }) => finding),
    checks: Object.keys(checks).length,
    shards: shards.length,
    servedShards: shards.filter(({ leader }) => leader !== null).length,
    totals: cacheTotals(info.nodes, info.map),
    activity: before === null ? null : activityBetween(before, now),
    placement: placementOf(info),
    replicaMoves: replicaMovesOf(info),
    slotMoves: slotMovesOf(info),
    ...(isStandaloneMode(info.nodes) && { isStandalone: true }),
    nodes: info.nodes.map((node) => {
      const drain = drains.get(node.id)
      const drainField = drain === undefined ? {} : { drain }
      if (node.state === 'unreachable') return { ...unreachableNode(node.id), ...drainField }
      const earlier = before?.nodes.find(({ id }) => id === node.id)
      // A node's counters reset when it restarts, so only compare samples from the same run.
      const isSameRun = earlier !== undefined && earlier.state !== 'unreachable' && earlier.boot === node.boot
      return {
        ...nodeOverview(node, rates.get(node.id)),
        ...drainField,
        ...(shortOfSpace.has(node.id) && { isDiskShort: true }),
        requestMs: isSameRun ? requestMs(earlier, node) : null,
        busy: isSameRun && before !== null ? busyFraction(earlier, node, now.atMs - before.atMs) : null,
      }
    }),
  }
}

/** Returns the mean request latency between two samples, or null if there were no requests. */
function requestMs(before: NodeStatus, now: NodeStatus): number | null {
  const [from, to] = [requestsOf(before), requestsOf(now)]
  const count = to.count - from.count
  return count <= 0 ? null : (to.sumMs - from.sumMs) / count
}

/** Returns null for older nodes, which do not report `busyMs`. */
const busyFraction = (
  { busyMs: from }: NodeStatus,
  { busyMs: to }: NodeStatus,
  passedMs: number,
): number | null => (from === undefined || to === undefined ? null : Math.min(1, (to - from) / passedMs))

function requestsOf({ clients }: NodeStatus): { readonly count: number; readonly sumMs: number } {
  const { read, write } = clients?.durations ?? {}
  const known = [read, write].filter((one) => one !== undefined)
  return {
    count: known.flatMap(({ counts }) => counts).reduce((sum, one) => sum + one, 0),
    sumMs: known.reduce((sum, one) => sum + one.sumMs, 0),
  }
}

function nodeOverview(
  node: NodeStatus,
  rates: NodeRates | undefined,
): Omit<NodeOverview, 'requestMs' | 'busy'> {
  return {
    name: node.id,
    state: node.state,
    leads: node.shards.filter(({ group, role }) => group !== META_GROUP && role === 'leader').length,
    readsPerSecond: rates?.readsPerSecond ?? null,
    writesPerSecond: rates?.writesPerSecond ?? null,
    diskMs: node.log.meanWriteMs ?? null,
    isDiskFull: node.lowOnSpace,
    ...(node.disk !== undefined && { disk: node.disk }),
    memoryBytes: node.memory?.usedBytes ?? null,
    memoryBytesMax: node.memory?.limitBytes ?? null,
  }
}

/** Returns the overview to show while no node is reachable. */
export function unreachableOverview(names: readonly string[], reason: string): SharedOverview {
  const finding: FindingOverview = {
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
    placement: [],
    replicaMoves: null,
    slotMoves: null,
  }
}

export const unreachableNode = (name: string): NodeOverview => ({
  name,
  state: 'unreachable',
  leads: 0,
  readsPerSecond: null,
  writesPerSecond: null,
  requestMs: null,
  busy: null,
  diskMs: null,
  isDiskFull: false,
  memoryBytes: null,
  memoryBytesMax: null,
})
