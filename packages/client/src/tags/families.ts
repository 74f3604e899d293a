// Groups tags by family, so that one state key can stand for many tags (docs/internals/tags.md, "Many tags").
import { FAMILY_TAGS_MIN } from '../limits.ts'

/** Returns the text before the tag's first `:` or `/`. Tags with neither character share one unnamed family. */
export const familyOf = (tag: string): string => tag.slice(0, Math.max(0, tag.search(/[:/]/)))

/** A wildcard belongs to its own family, so a real tag of that name loses no invalidation if it is taken for the wildcard. */
const wildcardOf = (family: string): string => (family === '' ? '*' : `${family}:*`)

/** Whether the tag stands for its whole family, if the entry has its scope's `wildcardOrigin`. */
export const isWildcard = (tag: string): boolean => tag.endsWith('*') && tag === wildcardOf(familyOf(tag))

function byFamily(tags: readonly string[]): TagFamily[] {
  const families = new Map<string, { first: string; tags: string[] }>()
  for (const tag of tags) {
    const family = familyOf(tag)
    const known = families.get(family)
    if (known === undefined) families.set(family, { first: tag, tags: [tag] })
    else known.tags.push(tag)
  }
  return [...families.values()]
}

/** An entry's tags of one family. */
export interface TagFamily {
  readonly first: string
  readonly tags: readonly string[]
}

interface GroupedTags {
  /** The families with at least `FAMILY_TAGS_MIN` of the tags. */
  readonly large: readonly TagFamily[]
  readonly others: readonly string[]
}

/** A near cache checks the same list at each hit. */
const grouped = new WeakMap<readonly string[], GroupedTags>()

/** Finds the large families. Returns null for a short list, so that an ordinary hit allocates nothing. */
export function groupedTags(tags: readonly string[]): GroupedTags | null {
  if (tags.length < FAMILY_TAGS_MIN) return null
  const known = grouped.get(tags)
  if (known !== undefined) return known
  const families = byFamily(tags)
  const groups = {
    large: families.filter((family) => family.tags.length >= FAMILY_TAGS_MIN),
    others: families.flatMap((family) => (family.tags.length < FAMILY_TAGS_MIN ? family.tags : [])),
  }
  grouped.set(tags, groups)
  return groups
}

/** Replaces the largest families with their wildcards, until at most `max` tags are left or every family has one tag. */
export function withWildcards(tags: readonly string[], max: number): string[] {
  let excess = tags.length - max
  const families = byFamily(tags).toSorted((one, other) => other.tags.length - one.tags.length)
  return families.flatMap(({ first, tags: members }) => {
    if (excess <= 0) return members
    excess -= members.length - 1
    return [wildcardOf(familyOf(first))]
  })
}
