// The figures of the whole cache: its totals, and what it did in an interval.

export interface CacheCounts {
  /** Includes the application's `nearHits`. Like `misses`, it is negative for an interval that has a correction but not the corrected reads. */
  readonly hits: number
  /** Reads that clients answered from their near caches. */
  readonly nearHits: number
  readonly misses: number
  readonly evictions: number
  readonly expiries: number
}

/** The counts are those of the reachable nodes, since each of them started. */
export interface CacheTotals extends CacheCounts {
  /** Includes internal keys. */
  readonly keys: number
  /** The size that counts against `maxBytes`, which leaves out `databases`. */
  readonly bytes: number
  /** 0 is no limit. */
  readonly maxBytes: number
  /** Present if a full shard refuses writes, instead of evicting. */
  readonly policy?: 'noeviction'
  /** The Redis databases from 16 to 31 that are in use. Each has its own limit. */
  readonly databases: readonly {
    readonly database: number
    readonly bytes: number
    readonly bytesMax: number
    /** The eviction policy. Absent if the keys are never evicted. */
    readonly policy?: string
  }[]
}

/** The activity of one second. */
export interface CacheActivity extends CacheCounts {
  /** Keys that nodes read, which leaves out `nearHits`. */
  readonly reads: number
  readonly writes: number
  /** Time from a request's arrival at a node to its reply; null without requests. */
  readonly p50Ms: number | null
  readonly p99Ms: number | null
}
