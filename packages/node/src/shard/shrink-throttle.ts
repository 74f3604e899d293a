// Throttles eviction after the cluster's size limit was lowered, so that clients are still served while the shard shrinks.
import { type LimitForecast, limits } from '@quorate/protocol'
import type { ShardStats } from '@quorate/state-machine'
import { fixed } from '../base/settings.ts'
import { quotaOf } from './byte-limit.ts'
import { removalBatchSize } from './expiry-sweeper.ts'

/** Part of the limit by which a shard may exceed it while evictions are in flight. */
export const HEADROOM = 0.25
/** Part of the limit that entries with `evict: false` may take, so that there is always something to evict. */
export const PINNED_FRACTION = 0.1
/** Pause between two evictions while a shard shrinks, so that eight shards evict some 20,000 small entries a second. */
export const SHRINK_PAUSE_MS = 100

/** Tracks a shard's size against its limit. Only a lowered limit, never a write, takes the shard beyond `HEADROOM`. */
export class ShrinkThrottle {
  /** The shard's smallest size since it began to shrink; null while it is not shrinking. */
  #lowWaterBytes: number | null = null
  /** The bytes that the shard had when its evictions last paused. */
  #pausedAt = Infinity

  /** Returns the size up to which writes are admitted. A shrinking shard accepts writes too, as long as it does not grow. */
  ceiling(limit: number, { bytes }: Pick<ShardStats, 'bytes'>): number {
    if (bytes <= limit) this.end()
    else if (this.#lowWaterBytes !== null || bytes > limit * (1 + HEADROOM))
      this.#lowWaterBytes = Math.min(this.#lowWaterBytes ?? Infinity, bytes)
    return (this.#lowWaterBytes ?? limit) * (1 + HEADROOM)
  }

  /**
   * Returns the pause after an eviction, in ms. It is 0 unless the shard has shrunk since the last pause, because otherwise writes could
   * outpace eviction and the shard would never reach its limit.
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

/** Predicts a shard's evictions under a cluster size limit of `bytesMax`. */
export function forecast(stats: ShardStats, bytesMax: number, shardBytesMin: number): LimitForecast {
  const { slots, bytes, keys, pinnedBytes } = stats
  const needed = pinnedBytes / PINNED_FRACTION
  // Every shard gets at least `shardBytesMin`, however few slots it has.
  const maxBytesLeast = needed <= shardBytesMin ? 0 : Math.ceil(needed * (limits.slots / slots))
  const limit = bytesMax === 0 ? Infinity : quotaOf(bytesMax, slots, shardBytesMin)
  const excess = Math.max(0, bytes - limit)
  const entries = Math.ceil(excess / Math.max(1, bytes / Math.max(1, keys)))
  const ms = (entries / removalBatchSize(stats, fixed.evictEntries)) * SHRINK_PAUSE_MS
  return { maxBytesLeast, bytes: excess, entries, ms: Math.round(ms) }
}
