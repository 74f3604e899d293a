// Answers that wait for recalls.
import type { DurationCounts } from '@quorate/storage'
import type { Recall, RecalledClient } from './recall.ts'

/** Exactly one of the two functions is called, once. */
export interface HeldAnswer {
  /** All recalls have ended. */
  leave(): void
  /** The leader has lost its lead. It cannot know any more when the recalls end, so the answer must never leave. */
  abandon(): void
}

/**
 * Returns the recalls that an answer to this client has to wait for. Recalls of the client itself are not among them: they travel on the
 * same connection ahead of the answer, so the client has forgotten the key when it reads the answer.
 */
export const ofOthers = (recalls: readonly Recall[], client: RecalledClient | null): Recall[] =>
  recalls.filter((recall) => recall.isOpen && (client === null || recall.client !== client))

export class HeldAnswers {
  readonly #now: () => number
  readonly #waits: DurationCounts
  readonly #held = new Set<HeldAnswer>()

  /** `waits` counts how long answers have waited. */
  constructor(now: () => number, waits: DurationCounts) {
    this.#now = now
    this.#waits = waits
  }

  /** Lets the answer leave when these recalls have ended, which may be at once. Recalls that begin later do not hold it. */
  hold(recalls: readonly Recall[], answer: HeldAnswer): void {
    const open = new Set(recalls.filter(({ isOpen }) => isOpen))
    if (open.size === 0) return answer.leave()
    const since = this.#now()
    let left = open.size
    this.#held.add(answer)
    for (const recall of open) {
      this.#blame(recall, since)
      recall.whenEnded(() => {
        left -= 1
        if (left > 0 || !this.#held.delete(answer)) return
        this.#waits.add(this.#now() - since)
        answer.leave()
      })
    }
  }

  abandonAll(): void {
    const held = [...this.#held]
    this.#held.clear()
    for (const answer of held) answer.abandon()
  }

  /** Tells the client of a recall, when it ends, how long the first answer has waited for it. */
  #blame(recall: Recall, since: number): void {
    if (recall.isAwaited) return
    recall.isAwaited = true
    recall.whenEnded(() => recall.client?.delayed(this.#now() - since))
  }
}
