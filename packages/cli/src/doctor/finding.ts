// What `quorate doctor` looks at, and what it finds.
import type { ClusterView, ShardMap } from '@quorate/client'
import type { ListedNode, ShardSummary } from '../cluster-status.ts'

/** All that was asked of a cluster. Each check is a function of it alone. */
export interface ClusterInfo {
  readonly map: ShardMap
  readonly nodes: readonly ListedNode[]
  readonly shards: readonly ShardSummary[]
  /** Names of the nodes whose version knows no plan. */
  readonly outdatedNodes: readonly string[]
  /** The plan; the reason if it cannot be seen from here. */
  readonly view: ClusterView | string
}

export interface Finding {
  /** `wrong`: data or service is in danger; `advice`: everything works, but could be safer. */
  readonly level: 'wrong' | 'advice'
  /** Present if the finding is about one node. */
  readonly node?: string
  readonly what: string
  readonly means: string
  /** The fix, usually a command. */
  readonly do: string
}

export type Check = (info: ClusterInfo) => readonly Finding[]

/** Returns a check that needs the plan, and finds nothing without one. */
export const withPlan =
  (check: (view: ClusterView, info: ClusterInfo) => readonly Finding[]): Check =>
  (info) =>
    typeof info.view === 'string' ? [] : check(info.view, info)

/** Names shards: `shard 3`, `shards 3, 5 and 7 more`. */
export function formatShards(groups: readonly number[]): string {
  const listedMax = 5
  const names = groups.map((group) => (group === 0 ? 'meta' : String(group)))
  const more = names.length - listedMax
  const shown = names.slice(0, listedMax).join(', ')
  return `${names.length === 1 ? 'shard' : 'shards'} ${shown}${more > 0 ? ` and ${more} more` : ''}`
}
