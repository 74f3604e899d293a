// The types of the data that a server sends to the dashboard. Its entry point is `main-dashboard.ts`, which `scripts/package.mjs` bundles.
export type { EntryDetails, EntryPage, EntryRow, MemberPage, ShownValue, TagStatus } from './entries.ts'
export type {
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
