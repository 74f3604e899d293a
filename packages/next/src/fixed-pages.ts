// Decides between the build's page and a 404 for a page with `dynamicParams = false`, which Next.js 15 renders only behind a stale answer.
//
// Next.js's own cache serves the build's page until that page is invalidated, and 404 afterwards. The rule for other pages, which counts any
// doubt as an invalidation, would answer 404 in each outage and on each new prefix. So this rule needs evidence: the page's witness in the
// cluster, or an invalidation that this process knows of.
import { KeySet } from '@quorate/protocol'
import type { EntryId, HandlerStore } from './handler-store.ts'

/** The process forgets its oldest invalidations beyond this number. The witnesses still have them. */
const TAGS_MAX = 10_000

export class FixedPages {
  readonly #store: HandlerStore
  readonly #invalidatedTags = new KeySet<string>()
  /** The keys of the pages that are known to be outdated. The build bounds their number. */
  readonly #outdated = new KeySet<string>()

  constructor(store: HandlerStore) {
    this.#store = store
  }

  noteInvalidation(tags: readonly string[]): void {
    for (const tag of tags) this.#invalidatedTags.add(tag)
    for (const oldest of this.#invalidatedTags) {
      if (this.#invalidatedTags.size <= TAGS_MAX) return
      this.#invalidatedTags.delete(oldest)
    }
  }

  /** Whether the build's page, which has these tags, is known to be outdated. Call it before the page is first served. */
  async isOutdated(id: EntryId, tags: readonly string[]): Promise<boolean> {
    const isOutdated =
      (await this.#store.isInvalidatedSinceFirstCall(id, tags)) ||
      tags.some((tag) => this.#invalidatedTags.has(tag))
    if (isOutdated) this.#outdated.add(id.key)
    return this.#outdated.has(id.key)
  }
}
