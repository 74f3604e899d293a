// Finds a consistent starting position for a watch without a cursor (docs/internals/watch.md, "The start").
import { limits, type WatchedMove } from '@quorate/protocol'
import type { MergedStreams } from './merged-streams.ts'

/**
 * The streams start at different times, and slots may move in between. A slot covered by two streams would have its changes emitted out of
 * order, and a slot covered by none would lose them. The aligner therefore discards changes until exactly one stream covers each slot.
 */
export class StreamAligner {
  readonly #streams: MergedStreams
  /** For each slot the number of streams whose shard serves it. Null until all streams have begun. */
  #coverage: Int16Array | null = null

  constructor(streams: MergedStreams) {
    this.#streams = streams
  }

  /**
   * Processes the records received so far. `uncovered` means that all streams have caught up, but a slot is in transit or at a shard that
   * is not in the map.
   */
  advance(): 'ready' | 'waiting' | 'uncovered' | 'gap' {
    const { all } = this.#streams
    if (this.#coverage === null) {
      if (all.some(({ head }) => head === null)) return 'waiting'
      // A single-slot watch needs no alignment, because a leader refuses its stream unless it serves the slot.
      if (all.every(({ served }) => served === null)) return 'ready'
      this.#coverage = new Int16Array(limits.slots)
      for (const { served } of all) if (served !== null) coverServed(this.#coverage, served)
      // Fetch each shard's latest position (`head`) again, now that all streams have started. By that position, a stream has reported every
      // slot that moved to another shard before that shard's stream started.
      if (all.length > 1) for (const stream of all) stream.refreshHead()
    }
    while (!this.#isAligned(this.#coverage)) {
      const taken = this.#streams.take()
      if (taken === 'gap') return taken
      if (taken === null) {
        if (this.#isAligned(this.#coverage)) break
        return all.every(({ isAtHead }) => isAtHead) ? 'uncovered' : 'waiting'
      }
      if ('slots' in taken.record) this.#moved(taken.record)
    }
    return 'ready'
  }

  #isAligned(coverage: Int16Array): boolean {
    const streams = this.#streams
    return (
      streams.isBetweenBatches && streams.all.every(({ isAtHead }) => isAtHead) && isCoveredOnce(coverage)
    )
  }

  #moved({ type, slots }: WatchedMove): void {
    const coverage = this.#coverage
    const by = type === 'arrived' ? 1 : -1
    if (coverage !== null) for (const slot of slots) coverage[slot] = (coverage[slot] ?? 0) + by
  }
}

/** These two are plain loops, because a Redis port starts over a thousand watches at once for a token with many prefixes. */
function coverServed(coverage: Int16Array, bitmap: Uint8Array): void {
  for (let at = 0; at < bitmap.length; at += 1)
    for (let bits = bitmap[at] ?? 0, slot = 8 * at; bits !== 0; bits >>= 1, slot += 1)
      coverage[slot] = (coverage[slot] ?? 0) + (bits & 1)
}

function isCoveredOnce(coverage: Int16Array): boolean {
  for (let slot = 0; slot < coverage.length; slot += 1) if (coverage[slot] !== 1) return false
  return true
}
