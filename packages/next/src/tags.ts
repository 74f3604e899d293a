// Translates the tags of Next.js into those of the client, and carries moments in them (docs/internals/adapters.md, "Next.js").
import { createHash } from 'node:crypto'
import type { Moment } from '@quorate/client'

/** Every entry has this tag. */
export const ALL_TAG = 'quorate:all'
const MOMENT_TAG_PREFIX = 'quorate:moment:'
/** The client's limit. The tag of a path can be longer. */
const TAG_LENGTH_MAX = 4_096

/** Only a page from the build has this tag. `res.revalidate()` invalidates it, or the page would return once its successor is lost. */
export const builtTag = (route: string): string => `quorate-built:${route}`

export const hashOf = (text: string): string => createHash('sha256').update(text).digest('base64url')

/** Hashes a tag that the client would refuse. */
export const clientTag = (tag: string): string =>
  tag !== '' && tag.length <= TAG_LENGTH_MAX && tag.isWellFormed() ? tag : `quorate:hash:${hashOf(tag)}`

/** Encodes a moment as a tag. Next.js copies an entry's tags to every entry built from it, so derived entries inherit the moment. */
export const momentTag = (moment: Moment | undefined): string => MOMENT_TAG_PREFIX + (moment ?? '')

export const withoutMoments = (tags: readonly string[]): string[] =>
  tags.filter((tag) => !tag.startsWith(MOMENT_TAG_PREFIX))

/** Returns the oldest of a load's own moment and those in its tags, or undefined if any of them is unknown. */
export function oldestMoment(own: Moment | undefined, tags: readonly string[]): Moment | undefined {
  const inherited = tags.filter((tag) => tag.startsWith(MOMENT_TAG_PREFIX))
  const oldest = inherited.reduce((one, other) => (other < one ? other : one), momentTag(own))
  return oldest.slice(MOMENT_TAG_PREFIX.length) || undefined
}
