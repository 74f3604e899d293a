// Makes the picture that the page shows of what the nodes have told.
import type { NodeStatus } from '@quorate/node'
import type { FindingOverview, NodeOverview, ClusterOverview } from '@quorate/page'
import { META_GROUP } from '@quorate/protocol'
import { checks, runChecks } from '../doctor/examine.ts'
import type { ClusterInfo } from '../doctor/finding.ts'
import { type NodeRates, ratesBetween, type Sample } from '../top/sample.ts'

const POLL_INTERVAL_MS = 1000
/** Each look asks every node, so that the page of a large cluster looks less often. */
const POLL_INTERVAL_MS_PER_NODE = 10

/** What is the same for all who look. */
export type SharedOverview = Omit<ClusterOverview, 'showsKeys' | 'servedBy' | 'demo'>

/**
 * `before` is what an earlier picture was made of; null for the first one, which has no rates. `reportsMissingPlan`: whether it is a finding that the
 * plan cannot be seen.
 */
export function buildOverview(
  info: ClusterInfo,
  before: Sample | null,
  now: Sample,
  reportsMissingPlan: boolean,
): SharedOverview {
  // Without a leader of the meta group nobody can see the plan. Another finding says so, and advice about the plan would mislead.
  const missesPlan =
    reportsMissingPlan && info.shards.some(({ group, leader }) => group === META_GROUP && leader !== null)
  const found = runChecks(info).filter(({ check }) => missesPlan || check !== 'plan is seen')
  const rates = new Map(ratesBetween(before, now).nodes.map((node) => [node.id, node]))
  const shards = info.shards.filter(({ group }) => group !== META_GROUP)
  return {
    askAgainMs: Math.max(POLL_INTERVAL_MS, info.nodes.length * POLL_INTERVAL_MS_PER_NODE),
    findings: found.map(({ check: _check, ...finding }) => finding),
    checks: Object.keys(checks).length,
    shards: shards.length,
    servedShards: shards.filter(({ leader }) => leader !== null).length,
    nodes: info.nodes.map((node) => {
      if (node.state === 'unreachable') return unreachableNode(node.id)
      const earlier = before?.nodes.find(({ id }) => id === node.id)
      // The counters of a node begin at 0 when it starts, so only two looks at the same life are compared.
      const isSameRun = earlier !== undefined && earlier.state !== 'unreachable' && earlier.boot === node.boot
      return {
        ...nodeOverview(node, rates.get(node.id)),
        requestMs: isSameRun ? requestMs(earlier, node) : null,
        busy: isSameRun && before !== null ? busyFraction(earlier, node, now.atMs - before.atMs) : null,
      }
    }),
  }
}

/** Returns null if there was no request. */
function requestMs(before: NodeStatus, now: NodeStatus): number | null {
  const [from, to] = [requestsOf(before), requestsOf(now)]
  const count = to.count - from.count
  return count <= 0 ? null : (to.sumMs - from.sumMs) / count
}

/** Returns null for a node of an older version. */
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
    memoryBytes: node.memory?.usedBytes ?? null,
    memoryBytesMax: node.memory?.limitBytes ?? null,
  }
}

/** What the page shows while no node answers. */
export function unreachableOverview(names: readonly string[], reason: string): SharedOverview {
  const finding: FindingOverview = {
    level: 'wrong',
    what: 'no node is reachable',
    means: reason,
    do: 'start the nodes; all acknowledged writes are on their disks',
  }
  const nodes = names.map(unreachableNode)
  return { askAgainMs: POLL_INTERVAL_MS, findings: [finding], checks: 0, shards: 0, servedShards: 0, nodes }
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
