// Answers that wait for recalls.
import type { DurationHistogram } from '@quorate/storage'
import type { Invalidation, InvalidationTarget } from './invalidation.ts'

/** Exactly one of the two functions is called, once. */
export interface HeldAnswer {
  /** All recalls have ended. */
  release(): void
  /** The leader has lost its lead. It cannot know any more when the recalls end, so the answer must never leave. */
  abandon(): void
}

/**
 * Returns the recalls that an answer to this client has to wait for. Recalls of the client itself are not among them: they travel on the
 * same connection ahead of the answer, so the client has forgotten the key when it reads the answer.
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

  /** Lets the answer leave when these recalls have ended, which may be at once. Recalls that begin later do not hold it. */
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

  /** Tells the client of a recall, when it ends, how long the first answer has waited for it. */
  #attributeDelay(invalidation: Invalidation, since: number): void {
    if (invalidation.isAwaited) return
    invalidation.isAwaited = true
    invalidation.whenEnded(() => invalidation.client?.delayed(this.#now() - since))
  }
}
