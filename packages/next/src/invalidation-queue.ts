// Sends invalidations, and repeats them until they succeed. Next.js never repeats one, and a lost one would leave an old page.
import { QuorateError, type Tagging } from '@quorate/client'
import type { Reporter } from './reporter.ts'
import { ALL_TAG } from './tags.ts'

const RETRY_INTERVAL_MS = 250
/** The maximum number of tags that wait for a retry. Beyond it they are replaced by `ALL_TAG`, which bounds memory during an outage. */
const FAILED_TAGS_MAX = 10_000

export class InvalidationQueue {
  readonly #scope: Tagging
  readonly #isSoft: boolean
  readonly #report: Reporter
  /** Invariant: a tag is in one of these batches from `add` until the cluster has confirmed it, or `ALL_TAG` is in its place. */
  readonly #unconfirmed = new Set<ReadonlySet<string>>()
  /** Invariant: this batch has not been sent. A caller that joined a sent batch could have changed its data after the invalidation. */
  #next: { readonly tags: Set<string>; readonly attempt: Promise<void> } | null = null
  /** The batch that waits for a retry. */
  #failed: Set<string> | null = null

  constructor(scope: Tagging, kind: 'hard' | 'soft', report: Reporter) {
    this.#scope = scope
    this.#isSoft = kind === 'soft'
    this.#report = report
  }

  /** Resolves after the first attempt. Next.js passes the same tags to each handler, so the calls of one turn share a batch. */
  add(added: readonly string[]): Promise<void> {
    if (this.#next === null) {
      const tags = this.#newBatch()
      const attempt = Promise.resolve().then(() => {
        this.#next = null
        return this.#send(tags)
      })
      this.#next = { tags, attempt }
    }
    for (const tag of added) this.#next.tags.add(tag)
    return this.#next.attempt
  }

  /** Returns a predicate that matches the currently unconfirmed tags, even after they are confirmed. */
  snapshot(): (tag: string) => boolean {
    const batches = [...this.#unconfirmed]
    return (tag) => batches.some((batch) => batch.has(tag))
  }

  async #send(tags: ReadonlySet<string>): Promise<void> {
    try {
      await this.#scope.invalidate([...tags], { stale: this.#isSoft })
    } catch (error) {
      if (error instanceof QuorateError && error.code === 'CLOSED')
        return this.#report('lost an invalidation', error)
      this.#report('will repeat a failed invalidation', error)
      this.#retryLater(tags)
    } finally {
      this.#unconfirmed.delete(tags)
    }
  }

  #retryLater(tags: ReadonlySet<string>): void {
    if (this.#failed === null) {
      const batch = this.#newBatch()
      this.#failed = batch
      setTimeout(() => {
        this.#failed = null
        void this.#send(batch)
      }, RETRY_INTERVAL_MS).unref()
    }
    for (const tag of tags) this.#failed.add(tag)
    if (this.#failed.size <= FAILED_TAGS_MAX) return
    this.#failed.clear()
    this.#failed.add(ALL_TAG)
  }

  #newBatch(): Set<string> {
    const batch = new Set<string>()
    this.#unconfirmed.add(batch)
    return batch
  }
}
