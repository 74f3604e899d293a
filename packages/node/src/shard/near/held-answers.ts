// Answers that wait for invalidations.
import type { DurationHistogram } from '@quorate/storage'
import type { Invalidation, InvalidationTarget } from './invalidation.ts'

/** Exactly one of the two functions is called, once. */
export interface HeldAnswer {
  /** All invalidations have ended. */
  release(): void
  /** Called when leadership is lost. The node can no longer know when the invalidations end, so the answer must never be sent. */
  abandon(): void
}

/**
 * Returns the invalidations that an answer to this client has to wait for. Invalidations of the client itself are not among them: they
 * travel on the same connection ahead of the answer, so the client has forgotten the key when it reads the answer.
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

  /** `waits` counts how long answers have waited. */
  constructor(now: () => number, waits: DurationHistogram) {
    this.#now = now
    this.#waits = waits
  }

  /** Releases the answer when these invalidations have ended, which may be at once. Later invalidations do not delay it. */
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

  /** When the invalidation ends, records against its client how long the first answer waited for it. */
  #attributeDelay(invalidation: Invalidation, since: number): void {
    if (invalidation.isAwaited) return
    invalidation.isAwaited = true
    invalidation.whenEnded(() => invalidation.client?.delayed(this.#now() - since))
  }
}
