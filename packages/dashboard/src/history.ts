// The part of the overview that covers the last minutes. The nodes keep this history, so it is the same for every viewer.

/** One value for each of the history's `times`. Null is unknown, or a latency or hit rate without requests. */
export type Series = readonly (number | null)[]

export interface ClusterHistory {
  /** Consecutive seconds in Unix time. Empty if no reachable node has a history. */
  readonly times: readonly number[]
  /** Counts are per second, except `keys` and `bytes`. */
  readonly cache: Readonly<Record<CacheMeasure, Series>>
  /** One line for each node, or the highest, median and lowest values of a large cluster. */
  readonly nodes: Readonly<Record<keyof NodeFigures, readonly ChartLine[]>>
  /** For each of `times`, whether replicas or slots were moving. */
  readonly isMoving: readonly boolean[]
  readonly annotations: readonly Annotation[]
  /** The reads of the last `seconds`, which are 60 unless the earlier ones are unknown. Null if the last second is unknown. */
  readonly recentReads: { readonly seconds: number; readonly hits: number; readonly misses: number } | null
  /** The nodes whose history lacks `seconds` in which they were not down. */
  readonly missing: readonly { readonly node: string; readonly seconds: number }[]
}

export type CacheMeasure =
  | 'reads'
  | 'writes'
  | 'nearHits'
  | 'hitRate'
  | 'p50Ms'
  | 'p99Ms'
  | 'evictions'
  | 'expiries'
  | 'keys'
  | 'bytes'

/** The figures of a node in one second. A number is null if the node did not report it. */
export interface NodeFigures {
  readonly readsPerSecond: number | null
  readonly writesPerSecond: number | null
  /** Mean latency of client reads and writes, including event loop delay. */
  readonly requestMs: number | null
  /** Event loop utilization, from 0 to 1. */
  readonly busy: number | null
  /** Recent latency of a disk write, including its sync. */
  readonly diskMs: number | null
  readonly memoryBytes: number | null
}

export interface ChartLine {
  readonly name: string
  readonly values: Series
  readonly isLimit?: boolean
}

/** An event to mark on the charts. */
export interface Annotation {
  /** One of the history's `times`. */
  readonly at: number
  readonly kind: 'down' | 'up' | 'election' | 'move'
  readonly text: string
}
