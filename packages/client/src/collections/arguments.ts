// Checks the arguments of calls on collections, and converts them to the words of Redis commands. Each function throws a `QuorateError`
// with `ARGUMENT_INVALID`, `not-done`.
import { argumentInvalid } from '../api/argument-invalid.ts'

export function nameWord(name: string, what: 'member' | 'field'): string {
  if (typeof name !== 'string')
    throw argumentInvalid(
      `a ${what} must be a string, got ${name === null ? 'null' : typeof name}`,
      'convert it, for example with String(id)',
    )
  // UTF-8 would replace it, and so make different names equal.
  if (!name.isWellFormed()) throw argumentInvalid(`a ${what} must not have a lone surrogate`)
  return name
}

export function scoreWord(score: number, what: string): string {
  if (typeof score !== 'number' || Number.isNaN(score))
    throw argumentInvalid(`${what} must be a number, got ${typeof score === 'number' ? score : typeof score}`)
  return Number.isFinite(score) ? String(score) : score > 0 ? 'inf' : '-inf'
}

export function rangeWords(start: number, stop: number): [string, string] {
  if (Number.isSafeInteger(start) && Number.isSafeInteger(stop)) return [String(start), String(stop)]
  throw argumentInvalid(
    'start and stop must be integers',
    'both are included, and -1 is the last, so range(0, -1) has everything',
  )
}

/** A string is iterable too, but its caller does not mean its characters. */
export function itemsOf<Item>(items: Iterable<Item>, example: string): Item[] {
  if (typeof items === 'object' && typeof items?.[Symbol.iterator] === 'function') return [...items]
  throw argumentInvalid(`the first argument must be an array or another iterable object, as in ${example}`)
}

export function pairsIn<Value>(
  pairs: Iterable<readonly [string, Value]>,
  example: string,
): (readonly [string, Value])[] {
  const items = itemsOf(pairs, example)
  if (items.every((item) => Array.isArray(item) && item.length === 2)) return items
  throw argumentInvalid(`each item must be a pair, as in ${example}`)
}
