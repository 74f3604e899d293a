// The public types of tags, and the validation of their arguments (docs/guide/tags.md).
import { TAG_SCOPE_BYTES_MAX } from '@quorate/protocol'
import { ENTRY_TAGS_MAX, TAG_LENGTH_MAX } from '../limits.ts'
import { argumentInvalid } from './argument-invalid.ts'
import type { Duration } from './duration.ts'
import type { Moment, OperationOptions, RetryInvalidations } from './options.ts'

/** Options of `invalidate`. */
export interface InvalidateOptions<Time extends Duration = number> extends OperationOptions<Time> {
  /** `true` invalidates softly: `staleWhileRevalidate` and `allowStale` may still serve the entries. Default `false`. */
  readonly stale?: boolean | undefined
}

/** The operations on the tags of a client's or keyspace's `tagScope`. Tags reach across all keyspaces of that scope. */
export interface Tagging {
  /**
   * Invalidates every entry that has one of the tags. A read that begins after the promise has resolved returns no such value whose load
   * began before the call. Call it after your database has committed. If it rejects, the client repeats it, unless
   * `retryInvalidations` is false; a duplicate only causes misses.
   */
  invalidate(tags: string | readonly string[], options?: InvalidateOptions<Duration>): Promise<void>
  /** Invalidates every tag of the scope, for example after `quorate recover`. It takes several steps, and `timeout` applies to each. */
  invalidateAll(options?: OperationOptions<Duration>): Promise<void>
  /** Resolves with the current moment. Take it before you read your database, and pass it to `set` as `since`. */
  moment(options?: OperationOptions<Duration>): Promise<Moment>
}

export const NO_TAGS: readonly string[] = []

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`, unless `tags` is an array of strings. */
export function checkTagTypes(tags: readonly string[]): void {
  if (!Array.isArray(tags)) throw argumentInvalid(`tags must be an array of strings, got ${typeof tags}`)
  for (const tag of tags as readonly unknown[])
    if (typeof tag !== 'string') throw argumentInvalid(`a tag must be a string, got ${typeof tag}`)
}

/**
 * Returns a copy of the list. One string is one tag. The type of the option `tags` stays an array, because a wider type would break
 * programs that read the field, as in `options.tags?.map(...)`.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function checkedTags(given: string | readonly string[]): string[] {
  const tags = typeof given === 'string' ? [given] : given
  checkTagTypes(tags)
  for (const tag of tags) {
    if (tag.length === 0 || tag.length > TAG_LENGTH_MAX)
      throw argumentInvalid(`a tag must have 1 to ${TAG_LENGTH_MAX} characters, got ${tag.length}`)
    if (!tag.isWellFormed()) throw argumentInvalid('a tag must be well-formed Unicode')
  }
  return tags.slice()
}

/** Adds the user's tags to a validated list, without duplicates. @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function withTags(known: readonly string[], added: readonly string[] | undefined): readonly string[] {
  if (added === undefined) return known
  const checked = checkedTags(added)
  const all =
    known.length === 0 && areFewAndDistinct(checked) ? checked : [...new Set([...known, ...checked])]
  if (all.length <= ENTRY_TAGS_MAX) return all
  throw argumentInvalid(`an entry may have at most ${ENTRY_TAGS_MAX} tags, got ${all.length}`)
}

/** Most calls name one or two tags, for which a `Set` would take a tenth of a hit of the near cache. */
const areFewAndDistinct = (tags: readonly string[]): boolean =>
  tags.length <= 4 && tags.every((tag, at) => tags.indexOf(tag) === at)

/** Returns a copy of the option. @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedRetryInvalidations(
  option: RetryInvalidations | undefined,
  otherwise: RetryInvalidations,
): RetryInvalidations {
  if (option === undefined) return otherwise
  if (typeof option === 'boolean') return option
  const overflowTag: unknown = (option as Partial<typeof option> | null)?.overflowTag
  if (typeof overflowTag !== 'string')
    throw argumentInvalid('retryInvalidations must be true, false or { overflowTag: string }')
  checkedTags([overflowTag])
  return { overflowTag }
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedTagScope(scope: string = ''): string {
  if (typeof scope !== 'string' || !scope.isWellFormed() || Buffer.byteLength(scope) > TAG_SCOPE_BYTES_MAX)
    throw argumentInvalid(`tagScope must be a well-formed string of at most ${TAG_SCOPE_BYTES_MAX} bytes`)
  if (scope.includes('{}')) throw argumentInvalid('tagScope must not contain "{}", which disables hash tags')
  return scope
}
