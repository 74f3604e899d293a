// Guesses the option that an unknown name stands for.
import { closestMatch } from '@quorate/runtime'

/** Maps the words of names such as `cacheTags`, `expiresIn` and `timeout_ms` to options. */
const WORDS = [
  [/^(.?tl|.ttl|expir.*)$/, 'ttl'],
  [/^(tag|.?ags)$/, 'tags'],
  [/^timeout$/, 'timeout'],
] as const

/** A shorter option is near many ordinary words, as `cost` is near `host`, so its first letter must match. */
const DISTINCT_LENGTH_MIN = 6

/** Returns null if the name resembles none of `known`. */
export function intendedOption(name: string, known: ReadonlySet<string>): string | null {
  const initial = name.charAt(0).toLowerCase()
  const candidates = [...known].filter(
    (own) => own.startsWith(initial) || (own.length >= DISTINCT_LENGTH_MIN && name.endsWith(own.slice(1))),
  )
  const words = name.split(/[-_]|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase())
  const named = WORDS.find(([pattern, own]) => known.has(own) && words.some((word) => pattern.test(word)))
  return closestMatch(name, candidates) ?? named?.[1] ?? null
}
