/**
 * Decides which ranks the hand of a database evicts (docs/internals/eviction.md, "Databases with a policy"). The hand evicts unused keys,
 * with three exceptions:
 *
 * - Sampling: the first revolution judges only some of the keys.
 * - Lowest rank: after a revolution without an unused key, the hand evicts the lowest rank that it has seen.
 * - Overdue: an urgent search does so without waiting for the end of the revolution.
 */
import { assert } from '../assert.ts'
import { USES_MAX } from './use-counters.ts'

/** Keys of a lower rank are evicted first. A used key has the rank `recent` plus its uses. A near cache holds a `tracked` key. */
export const ranks: Readonly<Record<'unused' | 'recent' | 'tracked', number>> = {
  unused: 0,
  recent: 1,
  tracked: 2 + USES_MAX,
}

/**
 * The first revolution judges only one in this many evictable keys. A new leader has seen few reads, and hot keys often share a
 * prefix, so it could otherwise evict all of them at once. An urgent search skips fewer, or it would not keep up with the writers.
 */
const FIRST_STRIDE = { usual: 8, urgent: 2 }

/** An urgent search is overdue once the hand has spared this many keys in a row. */
const URGENT_SPARED_MAX = 65_536

export class RankThreshold {
  /** The highest rank that is evicted. Invariant: it is at most `#lowestInRevolution`. */
  #rankMax = ranks.unused
  /** Like `#rankMax`, for consecutive urgent searches. If it lasted longer, the hand could follow ascending keys and evict only new ones. */
  #urgentRankMax = ranks.unused
  /** The lowest rank in this revolution, and the lowest since the last victim. Infinity if there was no evictable key. */
  #lowestInRevolution = Infinity
  #lowestSpared = Infinity
  #spared = 0
  /** The number of evictable keys so far, or null after the first revolution. */
  #firstKeys: number | null = 0

  get isSampling(): boolean {
    return this.#firstKeys !== null
  }

  /** True if this revolution has passed an evictable key. */
  get hasSeenKey(): boolean {
    return this.#lowestInRevolution !== Infinity
  }

  beginPage(isUrgent: boolean): void {
    if (!isUrgent) this.#urgentRankMax = ranks.unused
  }

  /** Returns true if the first revolution passes over this evictable key, which may well be unused. */
  skips(isUrgent: boolean): boolean {
    const stride = isUrgent ? FIRST_STRIDE.urgent : FIRST_STRIDE.usual
    if (this.#firstKeys === null || (this.#firstKeys += 1) % stride === 0) return false
    this.#lowestInRevolution = ranks.unused
    return true
  }

  /** Returns true if the next key, which has this rank, is a victim. */
  evicts(rank: number, isUrgent: boolean): boolean {
    this.#lowestInRevolution = Math.min(this.#lowestInRevolution, rank)
    this.#lowestSpared = Math.min(this.#lowestSpared, rank)
    const isOverdue = isUrgent && this.#spared >= URGENT_SPARED_MAX
    this.#urgentRankMax = isOverdue ? this.#lowestSpared : Math.min(this.#urgentRankMax, rank)
    this.#rankMax = Math.min(this.#rankMax, rank)
    this.#spared += 1
    if (rank > Math.max(this.#rankMax, this.#urgentRankMax)) return false
    this.#spared = 0
    this.#lowestSpared = Infinity
    return true
  }

  /** If all keys are in use, the next revolution takes the least used ones. Otherwise constant reads could keep the database full. */
  endRevolution(): void {
    assert(
      this.#rankMax <= this.#lowestInRevolution,
      'the hand evicts a higher rank than the lowest it has seen',
    )
    this.#firstKeys = null
    this.#rankMax = this.hasSeenKey ? this.#lowestInRevolution : ranks.unused
    this.#urgentRankMax = ranks.unused
    this.#lowestInRevolution = Infinity
  }
}
