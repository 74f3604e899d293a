// Holds answers back until their near cache invalidations have completed.
//
// If the leader steps down, waiting writes end with an unknown outcome (`open`), and waiting reads are refused.
import type { DurationHistogram } from '@quorate/storage'
import type { Invalidation, InvalidationTarget } from './invalidation.ts'

/** Exactly one of the two functions is called, once. */
export interface HeldAnswer {
  /** Called when all awaited invalidations have completed. */
  release(): void
  /** Called when leadership is lost. The node can no longer know when the invalidations complete, so the answer must never be sent. */
  abandon(): void
}

/**
 * Returns the invalidations that an answer to this client must wait for. The client's own invalidations are excluded: they precede the
 * answer on the same connection, so the client drops the key before it reads the answer.
 */
export const ofOtherClients = (
  invalidations: readonly Invalidation[],
  client: InvalidationTarget | null,
): Invalidation[] =>
  invalidations.filter(
    (invalidation) => invalidation.isOpen && (client === null || invalidation.client !== client),
  )

export class HeldAnswers {
  readonly #now: () => number
  readonly #waits: DurationHistogram
  readonly #held = new Set<HeldAnswer>()

  /** `waits` records how long answers were held. */
  constructor(now: () => number, waits: DurationHistogram) {
    this.#now = now
    this.#waits = waits
  }

  /** Releases the answer once these invalidations have completed, possibly immediately. Invalidations that start later do not delay it. */
  hold(invalidations: readonly Invalidation[], answer: HeldAnswer): void {
    const open = new Set(invalidations.filter(({ isOpen }) => isOpen))
    if (open.size === 0) return answer.release()
    const since = this.#now()
    let left = open.size
    this.#held.add(answer)
    for (const invalidation of open) {
      this.#attributeDelay(invalidation, since)
      invalidation.whenEnded(() => {
        left -= 1
        if (left > 0 || !this.#held.delete(answer)) return
        this.#waits.add(this.#now() - since)
        answer.release()
      })
    }
  }

  abandonAll(): void {
    const held = [...this.#held]
    this.#held.clear()
    for (const answer of held) answer.abandon()
  }

  /**
   * Records how long the invalidated client delayed answers, measured from the first answer that had to wait until the invalidation
   * completes.
   */
  #attributeDelay(invalidation: Invalidation, since: number): void {
    if (invalidation.isAwaited) return
    invalidation.isAwaited = true
    invalidation.whenEnded(() => invalidation.client?.delayed(this.#now() - since))
  }
}
