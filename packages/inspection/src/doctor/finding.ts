// The input and result types of the `quorate doctor` checks.
import type { ClusterView, ShardMap } from '@quorate/client'
import type { ListedNode, ShardSummary } from '../cluster/cluster-status.ts'

/** The state fetched from a cluster. Each check is a pure function of this state. */
export interface ClusterInfo {
  readonly map: ShardMap
  readonly nodes: readonly ListedNode[]
  readonly shards: readonly ShardSummary[]
  /** The cluster plan, or an error message if it could not be read. */
  readonly view: ClusterView | string
  /** The hash tags of large slots, with their braces. The page leaves them out, because its viewers may not be allowed to see keys. */
  readonly hashTags?: ReadonlyMap<number, string>
}

export interface Finding {
  /** `wrong`: data or service is in danger; `advice`: everything works, but could be safer. */
  readonly level: 'wrong' | 'advice'
  /** Present if the finding is about one node. */
  readonly node?: string
  readonly what: string
  readonly means: string
  /** The repair, usually with a command. Semicolons separate alternatives. */
  readonly do: string
}

export type Check = (info: ClusterInfo) => readonly Finding[]

/** Wraps a check that needs the cluster plan, so that it is skipped if the plan is unavailable. */
export const withPlan =
  (check: (view: ClusterView, info: ClusterInfo) => readonly Finding[]): Check =>
  (info) =>
    typeof info.view === 'string' ? [] : check(info.view, info)

/** Formats a list of shards, such as `shard 3` or `shards 3, 5 and 7 more`. */
export function formatShards(groups: readonly number[]): string {
  const listedMax = 5
  const names = groups.map((group) => (group === 0 ? 'meta' : String(group)))
  const more = names.length - listedMax
  const shown = names.slice(0, listedMax).join(', ')
  return `${names.length === 1 ? 'shard' : 'shards'} ${shown}${more > 0 ? ` and ${more} more` : ''}`
}
