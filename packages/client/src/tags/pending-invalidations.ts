// The invalidations of one scope that the cluster has not confirmed (docs/internals/tags.md, "Failed invalidations").
//
// The client treats a pending tag as if the number in its `tag/` key exceeded every moment. For a hard invalidation, it treats the `hard/`
// key likewise. Every read, and every load before its write, passes through that check. A write needs nothing more: the retry rewrites
// `head`, so it ends every entry whose moment was taken earlier. An entry that is loaded just as an invalidation is confirmed can miss
// once more than necessary.
import { PENDING_TAGS_MAX, TAGS_PER_TRANSACTION } from '../limits.ts'

/** Stands for every tag of the scope. No real tag is empty. Its invalidation is always hard, and has no other tags. */
export const EVERY_TAG = ''

export type InvalidationKind = 'hard' | 'soft'

export interface TagInvalidation {
  readonly tags: readonly string[]
  readonly kind: InvalidationKind
}

/** Invariant: from `begin` until a request that started later has succeeded, a tag or its replacement is running or waiting. */
export class PendingInvalidations {
  /** Replaces the waiting tags when there are too many. */
  readonly #overflowTag: string
  /** How many running requests name each tag. A request confirms only its own count, because it may be older than another's change. */
  readonly #running = { hard: new Map<string, number>(), soft: new Map<string, number>() }
  /** The tags that wait for a retry. Invariant: there are at most `PENDING_TAGS_MAX`. */
  readonly #waiting = new Map<string, InvalidationKind>()

  constructor(overflowTag: string) {
    this.#overflowTag = overflowTag
  }

  get isEmpty(): boolean {
    return this.#waiting.size + this.#running.hard.size + this.#running.soft.size === 0
  }

  get isWaiting(): boolean {
    return this.#waiting.size > 0
  }

  get tags(): string[] {
    return [...new Set([...this.#waiting.keys(), ...this.#running.hard.keys(), ...this.#running.soft.keys()])]
  }

  /** Whether an invalidation of this kind is pending for the tag. */
  has(tag: string, kind: InvalidationKind): boolean {
    const isNamed = (name: string): boolean =>
      this.#running[kind].has(name) || this.#waiting.get(name) === kind
    return isNamed(tag) || isNamed(EVERY_TAG)
  }

  begin({ tags, kind }: TagInvalidation): void {
    const counts = this.#running[kind]
    for (const tag of tags) counts.set(tag, (counts.get(tag) ?? 0) + 1)
  }

  end({ tags, kind }: TagInvalidation): void {
    const counts = this.#running[kind]
    for (const tag of tags) {
      const count = counts.get(tag) ?? 0
      if (count > 1) counts.set(tag, count - 1)
      else counts.delete(tag)
    }
  }

  /** Adds a failed invalidation to the waiting tags. */
  keep({ tags, kind }: TagInvalidation): void {
    const waiting = this.#waiting
    for (const tag of tags) if (waiting.get(tag) !== 'hard') waiting.set(tag, kind)
    if (waiting.size <= PENDING_TAGS_MAX) return
    const replacement = waiting.has(EVERY_TAG) ? EVERY_TAG : this.#overflowTag
    const isHard = replacement === EVERY_TAG || [...waiting.values()].includes('hard')
    waiting.clear()
    waiting.set(replacement, isHard ? 'hard' : 'soft')
  }

  /** Removes one transaction's worth of waiting tags, so that a long queue shrinks even if requests often fail. Call `begin` at once. */
  takeNext(): TagInvalidation | null {
    const waiting = this.#waiting
    if (waiting.delete(EVERY_TAG)) return { tags: [EVERY_TAG], kind: 'hard' }
    const [kind] = waiting.values()
    if (kind === undefined) return null
    const tags: string[] = []
    for (const [tag, own] of waiting) if (own === kind && tags.push(tag) === TAGS_PER_TRANSACTION) break
    for (const tag of tags) waiting.delete(tag)
    return { tags, kind }
  }
}
