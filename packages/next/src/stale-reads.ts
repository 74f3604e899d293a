// Tracks stale data that was served and not reloaded. If the reload of an `unstable_cache` fails, Next.js builds pages from the old result.
// It uses different handlers for a page and its data, so only time and tags show which pages these may be.
import type { Moment } from '@quorate/client'
import { momentTag } from './tags.ts'

/** Failed reloads leave their records behind, so the oldest are dropped. */
const STALE_READS_MAX = 10_000

export interface StaleRead {
  readonly atMs: number
  readonly tags: readonly string[]
  readonly moment: Moment | undefined
}

export class StaleReads {
  readonly #reads = new Set<StaleRead>()

  add(read: StaleRead): void {
    const [oldest] = this.#reads.add(read)
    if (this.#reads.size > STALE_READS_MAX) this.delete(oldest)
  }

  delete(read: StaleRead | undefined): void {
    if (read !== undefined) this.#reads.delete(read)
  }

  /** Returns the moment tags of the stale data that a load with this start and these tags may have used. */
  usedBy(startMs: number, tags: readonly string[]): string[] {
    return [...this.#reads]
      .filter((read) => read.atMs >= startMs && read.tags.some((tag) => tags.includes(tag)))
      .map(({ moment }) => momentTag(moment))
  }
}
