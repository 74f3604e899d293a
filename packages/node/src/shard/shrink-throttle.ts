// Throttles eviction after the cluster's size limit is lowered, so that a shard keeps serving clients while it evicts the excess.
import { type LimitForecast, limits, PINNED_FRACTION, quotaOf } from '@quorate/protocol'
import { EVICTION_SLACK, type ShardStats } from '@quorate/state-machine'
import { fixed } from '../base/settings.ts'
import { removalBatchSize } from './expiry-sweeper.ts'

/** Fraction by which a shard may exceed its limit while evictions are in progress. */
export const HEADROOM = 0.25
/**
 * Pause between two eviction batches while a shard shrinks. At this rate, eight shards together evict about 20,000 small entries per
 * second.
 */
export const SHRINK_PAUSE_MS = 100

/**
 * Tracks a shard that is shrinking to a lowered limit, which it recognizes by a size more than `HEADROOM` above the limit. It must
 * therefore see only sizes that admission bounds: those of the entries without stored replies, and none between the parts of a log entry.
 */
export class ShrinkThrottle {
  /** The shard's smallest size since it started shrinking, or null if it is not shrinking. */
  #lowWaterBytes: number | null = null
  /** The shard's size in bytes when eviction last paused. */
  #pausedAt = Infinity

  /**
   * Returns the size up to which writes are admitted. A shrinking shard still accepts writes, as long as it stays within `HEADROOM` of its
   * smallest size so far.
   */
  ceiling(limit: number, { bytes }: Pick<ShardStats, 'bytes'>): number {
    if (bytes <= limit) this.end()
    else if (this.#lowWaterBytes !== null || bytes > limit * (1 + HEADROOM))
      this.#lowWaterBytes = Math.min(this.#lowWaterBytes ?? Infinity, bytes)
    return this.lastCeiling(limit)
  }

  /** Like `ceiling`, for a moment at which the shard's size is not known. */
  lastCeiling(limit: number): number {
    return (this.#lowWaterBytes ?? limit) * (1 + HEADROOM)
  }

  /**
   * Returns how long to pause after an eviction, in ms. There is no pause if the shard has not shrunk since the last one, because clients
   * could otherwise outpace eviction and keep the shard above its limit forever.
   */
  pauseMs({ bytes }: Pick<ShardStats, 'bytes'>): number {
    if (this.#lowWaterBytes === null || bytes >= this.#pausedAt) return 0
    this.#pausedAt = bytes
    return SHRINK_PAUSE_MS
  }

  /** Resets the low-water mark, because the shard may grow while it has no limit or another replica leads. */
  end(): void {
    this.#lowWaterBytes = null
    this.#pausedAt = Infinity
  }
}

/** Predicts the effect on a shard of setting the cluster's size limit to `bytesMax`. */
export function forecast(stats: ShardStats, bytesMax: number, shardBytesMin: number): LimitForecast {
  const { slots, bytes, pinnedBytes } = stats
  const needed = pinnedBytes / PINNED_FRACTION
  // A shard always gets at least `shardBytesMin`, even if its slots would entitle it to less.
  const maxBytesLeast = needed <= shardBytesMin ? 0 : Math.ceil(needed * (limits.slots / slots))
  const limit = bytesMax === 0 ? Infinity : quotaOf(bytesMax, slots, shardBytesMin)
  const evicted = bytes > limit ? bytes - Math.floor(limit * (1 - EVICTION_SLACK)) : 0
  return { maxBytesLeast, ...evictionCost(stats, evicted) }
}

/** Estimates the entries and the time that one shard needs to evict `excess` bytes, from the average size of the entries. */
export function evictionCost(
  stats: Pick<ShardStats, 'keys' | 'bytes'>,
  excess: number,
): Pick<LimitForecast, 'bytes' | 'entries' | 'ms'> {
  const { bytes, keys } = stats
  const entries = Math.ceil(excess / Math.max(1, bytes / Math.max(1, keys)))
  const ms = (entries / removalBatchSize(stats, fixed.evictEntries)) * SHRINK_PAUSE_MS
  return { bytes: excess, entries, ms: Math.round(ms) }
}
