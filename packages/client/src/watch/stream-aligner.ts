// Finds the place at which a watch without a cursor begins (docs/internals/watch.md, "The start").
import { limits, type WatchedMove } from '@quorate/protocol'
import type { MergedStreams } from './merged-streams.ts'

/**
 * The streams begin at different moments, and slots may move between them. A slot that two streams cover would have its changes told out of
 * order, and a slot that none covers not at all. The start therefore drops changes until the streams fit together.
 */
export class StreamAligner {
  readonly #streams: MergedStreams
  /** For each slot the number of streams whose shard serves it. Null until all streams have begun. */
  #coverage: Int16Array | null = null

  constructor(streams: MergedStreams) {
    this.#streams = streams
  }

  /** Goes on as far as the streams have come. `uncovered`: all have answered, and a slot is on its way or at a shard that the map lacks. */
  advance(): 'ready' | 'waiting' | 'uncovered' | 'gap' {
    const { all } = this.#streams
    if (this.#coverage === null) {
      if (all.some(({ head }) => head === null)) return 'waiting'
      // The leader of a single slot has refused the stream unless it serves the slot.
      if (all.every(({ served }) => served === null)) return 'ready'
      this.#coverage = new Int16Array(limits.slots)
      for (const { served } of all) if (served !== null) this.#cover(slotsIn(served), 1)
      // A second head is later than every first one. Up to there each source has told the departures of what another stream began with.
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
      streams.isBetweenBatches &&
      streams.all.every(({ isAtHead }) => isAtHead) &&
      coverage.every((count) => count === 1)
    )
  }

  #moved({ type, slots }: WatchedMove): void {
    this.#cover(slots, type === 'arrived' ? 1 : -1)
  }

  #cover(slots: Iterable<number>, by: number): void {
    const coverage = this.#coverage
    if (coverage !== null) for (const slot of slots) coverage[slot] = (coverage[slot] ?? 0) + by
  }
}

function* slotsIn(bitmap: Uint8Array): Generator<number> {
  for (const [at, byte] of bitmap.entries())
    for (let bit = 0; byte >> bit !== 0; bit += 1) if (((byte >> bit) & 1) !== 0) yield 8 * at + bit
}
