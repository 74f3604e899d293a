// Explains how much a change of the size limit or of the slots will evict.
import type { ClusterView } from '@quorate/client'
import { humanBytes, humanDuration, pluralize } from '@quorate/inspection'

/** A peak within this factor of the final excess is covered by the word "about". */
const PEAK_FACTOR = 1.1
const NOTHING = 'nothing will be evicted'

/**
 * Only the byte counts are reliable: the forecast's entry count and duration assume average-sized entries, but the least used entries may
 * be much smaller or larger.
 */
export function explainEvictions({ forecast, maxBytes = 0, slots, redis }: ClusterView): string[] {
  if (forecast === undefined) return []
  const movesSlots = maxBytes > 0 && (slots?.left ?? 0) > 0
  const { bytes, peakBytes = bytes, ms, unknownShards = [] } = forecast
  if (redis?.cachePolicy === 'noeviction')
    return [
      bytes === 0
        ? NOTHING
        : `${NOTHING}, but full shards will refuse new data until you delete about ${humanBytes(bytes)} or raise the limit`,
    ]
  const sentences: string[] = []
  if (bytes > 0)
    sentences.push(
      `about ${humanBytes(bytes)} will be evicted; that takes about ${humanDuration(ms)}, or longer if the evicted entries are smaller than average`,
    )
  if (peakBytes > bytes * PEAK_FACTOR)
    sentences.push(
      `up to ${humanBytes(peakBytes)} may be evicted in all, because a shard can exceed its quota while only some of the slots have moved`,
    )
  // Without slot moves, only a raise of the limit can lack answers, and a raise evicts nothing.
  if (movesSlots && unknownShards.length > 0)
    sentences.push(
      `an unknown amount may be evicted: ${pluralize(unknownShards.length, 'shard')} gave no sizes, because a leader is missing or slow`,
    )
  return sentences.length === 0 ? [NOTHING] : sentences
}
