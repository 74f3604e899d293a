// What a shard does after somebody has made the limit of the cluster smaller: it evicts what is too much slowly, as clients go on meanwhile.
import { type LimitForecast, limits } from '@quorate/protocol'
import type { ShardStats } from '@quorate/state-machine'
import { fixed } from '../base/settings.ts'
import { quotaOf } from './byte-limit.ts'
import { removalBatchSize } from './expiry-sweeper.ts'

/** Part of the limit by which a shard may exceed it while evictions are under way. */
export const HEADROOM = 0.25
/** Part of the limit that entries with `evict: false` may take, so that there is always something to evict. */
export const PINNED_FRACTION = 0.1
/** Pause between two evictions while a shard shrinks, so that eight shards evict some 20,000 small entries a second. */
export const SHRINK_PAUSE_MS = 100

/** Follows the limit of a shard. Only a change of the limit, and no write, brings the shard above `HEADROOM`. */
export class ShrinkThrottle {
  /** The fewest bytes that the shard had since it has to shrink; null while it has not. */
  #lowWaterBytes: number | null = null
  /** The bytes that the shard had when its evictions last paused. */
  #pausedAt = Infinity

  /** Returns the bytes up to which writes are admitted: also a shard that shrinks takes them, as long as it gets no larger. */
  ceiling(limit: number, { bytes }: Pick<ShardStats, 'bytes'>): number {
    if (bytes <= limit) this.end()
    else if (this.#lowWaterBytes !== null || bytes > limit * (1 + HEADROOM))
      this.#lowWaterBytes = Math.min(this.#lowWaterBytes ?? Infinity, bytes)
    return (this.#lowWaterBytes ?? limit) * (1 + HEADROOM)
  }

  /**
   * Returns the pause after an eviction, ms. There is none until the shard is smaller than it was at the last one: clients may write more than
   * one eviction removes, and it would never get to its limit.
   */
  pauseMs({ bytes }: Pick<ShardStats, 'bytes'>): number {
    if (this.#lowWaterBytes === null || bytes >= this.#pausedAt) return 0
    this.#pausedAt = bytes
    return SHRINK_PAUSE_MS
  }

  /** Forgets how small the shard was: it may grow while it has no limit, or another replica leads. */
  end(): void {
    this.#lowWaterBytes = null
    this.#pausedAt = Infinity
  }
}

/** Returns what would happen to a shard if the cluster kept `bytesMax`. */
export function forecast(stats: ShardStats, bytesMax: number, shardBytesMin: number): LimitForecast {
  const { slots, bytes, keys, pinnedBytes } = stats
  const needed = pinnedBytes / PINNED_FRACTION
  // A shard with few slots has more than their part.
  const maxBytesLeast = needed <= shardBytesMin ? 0 : Math.ceil(needed * (limits.slots / slots))
  const limit = bytesMax === 0 ? Infinity : quotaOf(bytesMax, slots, shardBytesMin)
  const excess = Math.max(0, bytes - limit)
  const entries = Math.ceil(excess / Math.max(1, bytes / Math.max(1, keys)))
  const ms = (entries / removalBatchSize(stats, fixed.evictEntries)) * SHRINK_PAUSE_MS
  return { maxBytesLeast, bytes: excess, entries, ms: Math.round(ms) }
}
