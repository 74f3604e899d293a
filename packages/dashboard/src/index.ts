// The types of the data that a server sends to the dashboard. The dashboard starts at `main-dashboard.ts`.
export type { EntryDetails, EntryPage, EntryRow, MemberPage, ShownValue, TagStatus } from './entries.ts'
export type { Annotation, ChartLine, ClusterHistory, NodeFigures, Series } from './history.ts'
export type {
  CopyOverview,
  ShardOverview,
  SlotMovesOverview,
  DemoOverview,
  FindingOverview,
  LoadOverview,
  MoveOverview,
  NodeOverview,
  ReplicaMovesOverview,
  ClusterOverview,
  ProcessOverview,
} from './overview.ts'
