// Counts the members of the keys that take several pages, because the number of keys says nothing about the time that these need.
import { SOURCE_PAGE_BYTES } from './page.ts'
import type { SourceKey } from './source-key.ts'

const HUGE_MEMBERS = 50_000
/** 3 MiB, with `ELEMENT_BYTES` for each word. The other writes of the shard wait for such a command. */
const GATHERED_BYTES = 3_145_728

/** Returns true for a key that exceeds a page. */
export const isLarge = ({ type, length, count }: SourceKey): boolean =>
  length > (type === 'string' ? SOURCE_PAGE_BYTES : count)

/**
 * Returns the bytes that the writes of one key gather into a single command, or 0. Quorate keeps these types by the hashes of their members,
 * so each command of a thousand members would rewrite a thousand pages of a huge key. Gathered members share their pages.
 */
export const gatheredBytesOf = ({ type, length }: SourceKey): number =>
  length > HUGE_MEMBERS && ['hash', 'set', 'zset'].includes(type) ? GATHERED_BYTES : 0

export interface MemberCounts {
  /** The members that have been read. */
  readonly done: number
  /** The members that are left of the keys under way. */
  readonly left: number
  /** The time during which any large key was under way. */
  readonly ms: number
}

export class MemberProgress {
  #done = 0
  #left = 0
  #keys = 0
  #endedMs = 0
  /** On the clock of `performance.now`. It has a meaning only while `#keys` is positive. */
  #busySince = 0

  get counts(): MemberCounts {
    const ms = this.#endedMs + (this.#keys > 0 ? performance.now() - this.#busySince : 0)
    return { done: this.#done, left: this.#left, ms }
  }

  /** Runs `work` with a description of the key that reports its pages. */
  async track<Result>(described: SourceKey, work: (tracked: SourceKey) => Promise<Result>): Promise<Result> {
    if (described.type === 'string' || !isLarge(described)) return work(described)
    let left = described.length
    const onPage = (members: number): void => {
      const counted = Math.min(left, members)
      left -= counted
      this.#left -= counted
      this.#done += counted
    }
    this.#left += left
    if ((this.#keys += 1) === 1) this.#busySince = performance.now()
    try {
      return await work({ ...described, onPage })
    } finally {
      this.#left -= left
      if ((this.#keys -= 1) === 0) this.#endedMs += performance.now() - this.#busySince
    }
  }
}
