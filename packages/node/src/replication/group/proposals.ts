// Tracks commands from arrival to answer. A command is first queued for the next log entry, and then waits until an entry is applied at its
// index.
import { type Answer, limits } from '@quorate/protocol'
import type { Requester } from '../../base/requests.ts'
import type { Rejection } from '../../base/overloads.ts'

export interface QueuedSection {
  readonly bytes: Uint8Array
  readonly requester: Requester
  /** True if the section needs its own log entry, because it changes the state that other sections in the batch would run against. */
  readonly needsOwnEntry?: boolean
  /** The stamp that the log entry must have. Only the first section of an entry may have one. */
  readonly stamp?: number
}

export interface Appended {
  readonly term: number
  /** The payload of the log entry, which holds the sections of the requesters in their order. */
  readonly payload: Uint8Array
  readonly requesters: readonly Requester[]
}

/**
 * The proposed sections (encoded commands) of one group. Each is settled exactly once: refused before it enters the log, answered when its
 * index is applied, or reported as open (outcome unknown).
 */
export class Proposals {
  readonly #queue: QueuedSection[] = []
  #queuedBytes = 0
  #queuedUnbatchable = 0
  /**
   * Appended sections by log index. Indexes cannot collide, because a leader appends at each index once per term, and losing leadership
   * clears the map.
   */
  readonly #appended = new Map<number, Appended>()

  get queuedBytes(): number {
    return this.#queuedBytes
  }

  get queued(): boolean {
    return this.#queue.length > 0
  }

  /** True if a section that needs its own log entry is queued. Such a section moves slots, which clients may be waiting for. */
  get hasUnbatchable(): boolean {
    return this.#queuedUnbatchable > 0
  }

  /** Upper bound on the size of the next batch, in bytes. */
  get nextBytes(): number {
    return Math.max(this.#queue[0]?.bytes.length ?? 0, Math.min(this.#queuedBytes, limits.entryBytes))
  }

  enqueue(section: QueuedSection): void {
    this.#queue.push(section)
    this.#count(section)
  }

  /** Makes the section the first of the next log entry. */
  prepend(section: QueuedSection): void {
    this.#queue.unshift(section)
    this.#count(section)
  }

  #count(section: QueuedSection): void {
    this.#queuedBytes += section.bytes.length
    if (section.needsOwnEntry === true) this.#queuedUnbatchable += 1
  }

  /**
   * Dequeues as many sections as fit in the next log entry, but at least one regardless of its size. Returns an empty array if the queue is
   * empty.
   */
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

  /** Records that this leader appended the batch to its log. */
  appended(index: number, term: number, batch: readonly QueuedSection[], payload: Uint8Array): void {
    this.#appended.set(index, { term, payload, requesters: batch.map((section) => section.requester) })
  }

  /** Returns the unapplied entry at `index`, if this leader has made it of proposals in its current term. */
  appendedAt(index: number): Appended | undefined {
    return this.#appended.get(index)
  }

  /** True if requesters on this node are waiting for the entry at `index`. */
  isAwaited(index: number): boolean {
    return this.#appended.has(index)
  }

  /** Answers the requesters waiting at `index`. The applied entry is either their proposal or another entry that replaced it. */
  applied(index: number, term: number, answers: readonly (readonly Answer[])[]): void {
    const appended = this.#appended.get(index)
    if (appended === undefined) return
    this.#appended.delete(index)
    for (const [at, requester] of appended.requesters.entries()) {
      const sectionAnswers = answers[at]
      // If the term differs, another entry was committed at this index. That is the only proof that the proposal will never commit
      // (docs/internals/sessions.md).
      if (appended.term !== term) requester.refused('NOT_LEADER')
      else if (sectionAnswers === undefined) requester.open('LEADERSHIP_LOST')
      else requester.answers(sectionAnswers)
    }
  }

  /**
   * Settles all proposals when leadership is lost. Queued sections were never appended, so they are refused. Appended sections are reported
   * as open, because the next leader may still commit them.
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
