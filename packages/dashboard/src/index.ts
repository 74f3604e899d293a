// The types of the data that a server sends to the page, and the labels and sizes that the command line shows too. The page's entry point is
// `main-dashboard.ts`, which `scripts/package.mjs` bundles for browsers.
export { diskParts, usedBytesOf } from './disk.ts'
export type { EntryDetails, EntryPage, EntryRow, MemberPage, ShownValue, TagStatus } from './entries.ts'
export { bytes as humanBytes } from './format.ts'
export { labelOf } from './key-label.ts'
export type {
  CacheActivity,
  CacheTotals,
  CopyOverview,
  ShardOverview,
  SlotMovesOverview,
  DemoOverview,
  FindingOverview,
  FoundKeys,
  KeyPreview,
  LoadOverview,
  MoveOverview,
  NodeOverview,
  ReplicaMovesOverview,
  ClusterOverview,
  ProcessOverview,
} from './overview.ts'
export type { EventsReport, HotReport, LoggedEvent } from './reports.ts'
export { totalSize } from './total-size.ts'
export { olderNodesNote, prefixAccesses, prefixSizes, unsampledBytes } from './hot-prefixes.ts'
