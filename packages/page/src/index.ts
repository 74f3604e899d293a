// What a server of the page tells it. The page itself begins at `main-page.ts`, which `scripts/package.mjs` bundles for browsers.
export type {
  DemoOverview,
  FindingOverview,
  FoundKeys,
  KeyPreview,
  LoadOverview,
  NodeOverview,
  ClusterOverview,
  ProcessOverview,
} from './overview.ts'
export type { EventsReport, HotReport, LoggedEvent } from './reports.ts'
