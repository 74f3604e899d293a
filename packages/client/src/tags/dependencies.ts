// The tags on which a loaded value depends: those of the entries that its loader read, and its own (docs/internals/tags.md, "Nested loads").
import { QuorateError } from '@quorate/protocol'
import { ENTRY_TAGS_MAX } from '../limits.ts'
import { withWildcards } from './families.ts'
import type { LookupOptions } from './state-lookups.ts'
import type { TagScope, TagStamp } from './tag-scope.ts'

/** An internal option of a conditional write. If the write returns the key's current value, these dependencies get its tags. */
export const DEPENDENT: unique symbol = Symbol('dependent')

export interface DependentOption {
  readonly [DEPENDENT]?: LoadDependencies
}

export class LoadDependencies {
  /** Invariant: the value reflects every invalidation of a tag up to the tag's moment here, unless `#isUndated`. */
  readonly #moments = new Map<string, number>()
  readonly #scopes = new Set<TagScope>()
  /** Whether a tagged part was loaded without a moment. That load began after the loader which depends on it. */
  #isUndated = false
  #hasWildcards = false
  /** Why the tags of a part are unknown, or null. */
  #refusal: QuorateError | null = null

  get isEmpty(): boolean {
    return this.#moments.size === 0 && this.#refusal === null
  }

  /** Adds the tags of an entry that was read, or of a load. `stamp` is null for a load without a moment. */
  add(scope: TagScope, tags: readonly string[], stamp: TagStamp | null): void {
    if (tags.length === 0) return
    this.#scopes.add(scope)
    if (stamp === null) this.#isUndated = true
    else if (stamp.origin !== scope.origin) this.#hasWildcards = true
    for (const tag of tags) this.#lower(tag, stamp?.moment ?? Infinity)
  }

  /** Adds the dependencies of an inner load, and the `named` tags of the call that got its value. That call may have shared the load. */
  addLoad(inner: LoadDependencies, scope: TagScope, named: readonly string[]): void {
    for (const [tag, moment] of inner.#moments) this.#lower(tag, moment)
    for (const each of inner.#scopes) this.#scopes.add(each)
    this.#isUndated ||= inner.#isUndated
    this.#hasWildcards ||= inner.#hasWildcards
    this.#refusal ??= inner.#refusal
    const unknown = named.filter((tag) => !inner.#moments.has(tag))
    this.add(scope, unknown, null)
  }

  /** Notes that the loader gave a tag which no entry can have. No value that is built from this one may be stored either. */
  refuse(refusal: QuorateError): void {
    this.#refusal ??= refusal
  }

  /** Gives the parts without a moment the one that was taken before the loader started. */
  date(scope: TagScope, { moment }: TagStamp): void {
    if (!this.#isUndated || this.#otherScope(scope) !== undefined) return
    for (const tag of this.#moments.keys()) this.#lower(tag, moment)
    this.#isUndated = false
  }

  /**
   * Returns the tags and the stamp with which to store the value, or null if it has no moment. The `own` tags are never replaced by
   * wildcards, because the write adds those of the keyspace again.
   * @throws QuorateError `VALUE_INVALID`, `not-done`, if no entry of the scope can have these dependencies.
   */
  async header(
    scope: TagScope,
    own: readonly string[],
    options: LookupOptions,
  ): Promise<{ readonly tags: readonly string[]; readonly stamp: TagStamp } | null> {
    if (this.#refusal !== null) throw this.#refusal
    if (this.#isUndated) return null
    const other = this.#otherScope(scope)
    if (other !== undefined) throw otherScopeError(scope, other)
    // A read that the loader did not await may still add tags.
    const moments = new Map(this.#moments)
    const isOwn = new Set(own)
    const inherited = [...moments.keys()].filter((tag) => !isOwn.has(tag))
    const tags = [...new Set([...own, ...withWildcards(inherited, ENTRY_TAGS_MAX - own.length)])]
    if (tags.length > ENTRY_TAGS_MAX) throw tooManyFamiliesError()
    const origin = this.#hasWildcards || moments.size > ENTRY_TAGS_MAX ? scope.wildcardOrigin : scope.origin
    return { tags, stamp: { origin, moment: await scope.commonMoment(moments, { origin, tags }, options) } }
  }

  #lower(tag: string, moment: number): void {
    this.#moments.set(tag, Math.min(moment, this.#moments.get(tag) ?? Infinity))
  }

  /** Another keyspace, database or client has the same scope if it has the same origin. */
  #otherScope({ origin }: TagScope): TagScope | undefined {
    return [...this.#scopes].find((scope) => scope.origin !== origin)
  }
}

function tooManyFamiliesError(): QuorateError {
  const message = `its own tags and the kinds of tags that its loader read are more than ${ENTRY_TAGS_MAX}`
  return new QuorateError('VALUE_INVALID', 'not-done', message, {
    hint: 'name tags "kind:id", with few kinds',
  })
}

/** An entry has one moment, and the moments of two scopes are not comparable. */
function otherScopeError(own: TagScope, other: TagScope): QuorateError {
  const source = own.name === other.name ? 'another cluster' : 'another tagScope'
  const message = `its loader read a tagged entry of ${source}, whose invalidation would not end it`
  return new QuorateError('VALUE_INVALID', 'not-done', message, {
    hint: 'keep both entries in one cluster and tagScope, or let the loader query the data source directly',
  })
}
