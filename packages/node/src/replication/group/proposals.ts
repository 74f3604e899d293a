// Commands between their arrival and their answers: queued for the next log entry, then in the log until an entry is applied at their
// index.
import { type Answer, limits } from '@quorate/protocol'
import type { Requester } from '../../base/requests.ts'
import type { Rejection } from '../../base/overloads.ts'

export interface QueuedSection {
  readonly bytes: Uint8Array
  readonly requester: Requester
  /** The section gets a log entry of its own: it changes what sections beside it would meet. */
  readonly needsOwnEntry?: boolean
}

interface Appended {
  readonly term: number
  readonly requesters: readonly Requester[]
}

/**
 * The proposed sections of one group. Each is answered once: refused before it is in the log, answered when its index is applied, or open.
 */
export class Proposals {
  readonly #queue: QueuedSection[] = []
  #queuedBytes = 0
  #queuedUnbatchable = 0
  /** Sections in the log, by index. An index has one entry, as a leader appends to it once in a term, and a lost lead clears them all. */
  readonly #appended = new Map<number, Appended>()

  get queuedBytes(): number {
    return this.#queuedBytes
  }

  get queued(): boolean {
    return this.#queue.length > 0
  }

  /** True if a section that gets an entry of its own is queued: it moves slots, and clients may be waiting for them. */
  get hasUnbatchable(): boolean {
    return this.#queuedUnbatchable > 0
  }

  /** The most bytes that the next batch can have. */
  get nextBytes(): number {
    return Math.max(this.#queue[0]?.bytes.length ?? 0, Math.min(this.#queuedBytes, limits.entryBytes))
  }

  enqueue(section: QueuedSection): void {
    this.#queue.push(section)
    this.#queuedBytes += section.bytes.length
    if (section.needsOwnEntry === true) this.#queuedUnbatchable += 1
  }

  /** Takes the sections of the next log entry: as many as fit its limit, but at least one, whatever its size. Empty if none wait. */
  takeBatch(): QueuedSection[] {
    let bytes = 0
    let count = 0
    for (const section of this.#queue) {
      if (count > 0 && (bytes + section.bytes.length > limits.entryBytes || section.needsOwnEntry === true))
        break
      bytes += section.bytes.length
      count += 1
      if (section.needsOwnEntry === true) break
    }
    this.#queuedBytes -= bytes
    const batch = this.#queue.splice(0, count)
    if (batch.at(-1)?.needsOwnEntry === true) this.#queuedUnbatchable -= 1
    return batch
  }

  /** Notes that this leader appended the batch to its log. */
  appended(index: number, term: number, batch: readonly QueuedSection[]): void {
    this.#appended.set(index, { term, requesters: batch.map((section) => section.requester) })
  }

  /** True if the entry at `index` has requesters here. */
  isAwaited(index: number): boolean {
    return this.#appended.has(index)
  }

  /** Answers the requesters of the entry at `index`, once an entry is applied there: theirs, or another one that took its place. */
  applied(index: number, term: number, answers: readonly (readonly Answer[])[]): void {
    const appended = this.#appended.get(index)
    if (appended === undefined) return
    this.#appended.delete(index)
    for (const [at, requester] of appended.requesters.entries()) {
      const sectionAnswers = answers[at]
      // Another entry is committed at this index. Only that proves that the proposed one will never be (docs/internals/sessions.md).
      if (appended.term !== term) requester.refused('NOT_LEADER')
      else if (sectionAnswers === undefined) requester.open('LEADERSHIP_LOST')
      else requester.answers(sectionAnswers)
    }
  }

  /**
   * Ends all proposals of a leader that lost its lead. Queued sections were never appended, so they are refused; appended ones are open, as
   * the next leader may still commit them.
   */
  leadershipLost(): void {
    this.refuseQueued('NOT_LEADER')
    for (const { requesters } of this.#appended.values())
      for (const requester of requesters) requester.open('LEADERSHIP_LOST')
    this.#appended.clear()
  }

  refuseQueued(code: Rejection): void {
    this.#queuedBytes = 0
    this.#queuedUnbatchable = 0
    for (const { requester } of this.#queue.splice(0)) requester.refused(code)
  }
}
