// The exports that the dashboard uses. Their modules import neither Node nor another package.
export type { CacheActivity, CacheCounts, CacheTotals } from './cluster/cache-counts.ts'
export { type DiskOverview, diskUsageCategories, usedBytesOf } from './cluster/disk.ts'
export { hitRateOf } from './cluster/hit-rate.ts'
export { listUsages, totalSize, usageText } from './cluster/total-size.ts'
export { prefixAccesses, prefixSizes, unsampledBytes } from './entries/hot-prefixes.ts'
export {
  databaseLabel,
  FIRST_PINNED,
  isBinaryName,
  labelledKey,
  labelOf,
  latin1Of,
  selectedNumber,
  splitDatabase,
} from './entries/key-label.ts'
export type { Accesses, ClientsReport, EventsReport, HotResponse, LoggedEvent } from './reports.ts'
export { blockedText } from './text/blocked.ts'
export { humanBytes, humanDuration, pluralize } from './text/units.ts'
