// The counters of a replica.

/** Each counter appears in the node's status and needs a metric. */
export interface ShardCounts {
  /**
   * Keys that reads found on this replica. This counter and the next six reset to 0 when state is loaded or a snapshot
   * is installed.
   */
  hits: number
  /** Keys that reads did not find. */
  misses: number
  /** The `hits` that found the state of a tag or a fill lease, or that served a lock request. */
  internalHits: number
  /** The `misses` that looked for the state of a tag, or that served a lock request. */
  internalMisses: number
  /** Evicted entries. */
  evictions: number
  /** The `evictions` of lists and streams that had no time to live. */
  queueEvictions: number
  /** Expired entries. */
  expiries: number
}

/** The status document lists the counters in this order. */
export const zeroShardCounts: Readonly<ShardCounts> = {
  hits: 0,
  misses: 0,
  internalHits: 0,
  internalMisses: 0,
  evictions: 0,
  queueEvictions: 0,
  expiries: 0,
}
