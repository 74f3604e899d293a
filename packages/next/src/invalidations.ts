// Sends Next.js's invalidations. The client keeps, obeys and repeats those that fail, because the scope has `retryInvalidations`.
import { QuorateError, type Tagging } from '@quorate/client'
import { KeySet } from '@quorate/protocol'
import type { Reporter } from './reporter.ts'

/** The client does not repeat an invalidation that fails with one of these codes. */
const FINAL_CODES: ReadonlySet<string> = new Set(['CLOSED', 'NOT_ALLOWED', 'ARGUMENT_INVALID'])

/** Resolves with whether the entries may be served stale for this time. */
type AllowStale = (tags: readonly string[], staleMs: number) => Promise<boolean>

export class Invalidations {
  readonly #scope: Tagging
  readonly #allowStale: AllowStale
  readonly #report: Reporter
  /** By `staleMs`. Invariant: no batch here has been sent. A caller that joined a sent batch could have changed its data after it. */
  readonly #batches = new Map<number, { readonly tags: Set<string>; readonly attempt: Promise<void> }>()

  constructor(scope: Tagging, allowStale: AllowStale, report: Reporter) {
    this.#scope = scope
    this.#allowStale = allowStale
    this.#report = report
  }

  /** Resolves after the first attempt. Next.js passes the same tags to each handler, so the calls of one turn share a batch. */
  add(added: readonly string[], staleMs: number): Promise<void> {
    let batch = this.#batches.get(staleMs)
    if (batch === undefined) {
      const tags = new KeySet<string>()
      const attempt = Promise.resolve().then(() => {
        this.#batches.delete(staleMs)
        return this.#send([...tags], staleMs)
      })
      batch = { tags, attempt }
      this.#batches.set(staleMs, batch)
    }
    for (const tag of added) batch.tags.add(tag)
    return batch.attempt
  }

  async #send(tags: readonly string[], staleMs: number): Promise<void> {
    try {
      await this.#scope.invalidate(tags, { stale: staleMs > 0 && (await this.#allowStale(tags, staleMs)) })
    } catch (error) {
      const isLost = error instanceof QuorateError && FINAL_CODES.has(error.code)
      this.#report(isLost ? 'lost an invalidation' : 'will repeat a failed invalidation', error)
    }
  }
}
