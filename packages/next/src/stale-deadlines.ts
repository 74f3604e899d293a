// Ends the time in which a softly invalidated entry may be served. The client's soft invalidations have no deadline, but those of
// `revalidateTag(tag, 'hours')` have one.
import { type Cache, FOR_ADAPTER, type Keyspace, type Moment, uncounted } from '@quorate/client'
import { AS_KEPT } from '@quorate/protocol'
import { hashOf } from './tags.ts'

interface Deadline {
  /** The deadline concerns the entries up to this moment. */
  readonly moment: Moment
  readonly atMs: number
}

export class StaleDeadlines {
  readonly #cache: Cache
  readonly #deadlines: Keyspace<Deadline>
  readonly #ttlMs: number

  /** `ttlMs` is the longest life of an entry. */
  constructor(cache: Cache, prefix: string, ttlMs: number) {
    this.#cache = cache
    this.#deadlines = cache.keyspace(`${prefix}deadline:`, {
      ...FOR_ADAPTER,
      codec: 'json',
      tagScope: prefix,
    })
    this.#ttlMs = ttlMs
  }

  /** Call it before the soft invalidation. A later deadline of a tag replaces the earlier one, as in Next.js's own cache. */
  async set(tags: readonly string[], afterMs: number): Promise<void> {
    const deadline = { moment: await this.#deadlines.moment(), atMs: Date.now() + afterMs }
    const entries = tags.map((tag) => [hashOf(tag), deadline] as const)
    // An entry can be stored again for up to `ttl` from now, from the build or after a failed render, and then lives for another `ttl`.
    await this.#deadlines.setMany(entries, { ...AS_KEPT, ttl: 2 * this.#ttlMs })
  }

  /** Whether a stale entry with these tags and this moment may still be served. */
  async allow(tags: readonly string[], moment: Moment | undefined): Promise<boolean> {
    const deadlines = await Promise.all(
      tags.map((tag) => uncounted(this.#cache, this.#deadlines.get(hashOf(tag)))),
    )
    return deadlines.every(
      (deadline) => deadline === undefined || deadline.moment < (moment ?? '') || Date.now() < deadline.atMs,
    )
  }
}
