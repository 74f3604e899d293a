// The types of the data that a server sends to the page. The page's entry point is `main-page.ts`, which `scripts/package.mjs` bundles for
// browsers.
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
