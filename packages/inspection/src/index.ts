// What the command line and the dashboard both derive from the nodes' reports and from stored values. The manifest declares that no module
// has side effects, so each command loads only the modules that it uses.
export * from './browser.ts'
export { cacheTotals, sum } from './cluster/cache-totals.ts'
export { capacitiesOf, sharesDisk } from './cluster/capacity.ts'
export { busiestFirst, describeClient } from './cluster/client-ranking.ts'
export {
  type ClockLeads,
  fetchClockLeads,
  fetchKeyClockLeads,
  fetchSmallestClockLead,
} from './cluster/clock-leads.ts'
export {
  type DrainState,
  drainStates,
  type ListedNode,
  listNodes,
  type ShardSummary,
  summariseShards,
} from './cluster/cluster-status.ts'
export {
  describeUpgrade,
  type FeatureLevels,
  featureLevelsOf,
  NEXT_UPGRADE_HELD,
} from './cluster/feature-level.ts'
export { byName, labelText, preferredNodes } from './cluster/labels.ts'
export { databaseBytes, listDatabases } from './cluster/pinned-databases.ts'
export { nodesOf, shardSlots, type OwnedSlots, slotRanges } from './cluster/ring.ts'
export { type NodeRates, type Rates, ratesBetween, type Sample } from './cluster/sample.ts'
export { explainAwaited, explainSkip, explainSkips } from './cluster/skipped-nodes.ts'
export { movesOf, type MovingSlots } from './cluster/slot-moves.ts'
export { trafficByShard, waitForTraffic } from './cluster/traffic.ts'
export { fullDisks } from './doctor/disk-checks.ts'
export { checks, type Diagnosis, runChecks } from './doctor/examine.ts'
export { describeFailureTolerance, failureToleranceOf } from './doctor/failure-tolerance.ts'
export { fetchClusterInfo, fetchWithTraffic } from './doctor/fetch-cluster-info.ts'
export { fetchHashTags } from './doctor/fetch-hash-tags.ts'
export type { ClusterInfo } from './doctor/finding.ts'
export { fullThreads } from './doctor/load-checks.ts'
export { describeRoom, roomHintOf } from './doctor/room-checks.ts'
export { findOptionalTokens } from './doctor/token-checks.ts'
export { anyCodec, commandLineCodec, tryDecompress } from './entries/any-codec.ts'
export { formatValue, displayKey, toJson } from './entries/entry-text.ts'
export type { CacheEntry, CallOptions, InspectedClient, InspectedEntry } from './inspected-client.ts'
export { escapeJson, escapeLine, escapeText } from './text/escape-controls.ts'
