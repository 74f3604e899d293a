// Checks a grow-only set to which each element is added once. A full read must have no missing, unexpected or duplicate elements.
import type { Operation } from '../history/history.ts'
import type { Violation } from './violation.ts'

/** A read of the whole set. */
export interface FullRead {
  readonly process: string
  readonly callMs: number
  readonly returnMs: number
  /** The elements in the order in which the read returned them. */
  readonly elements: readonly string[]
}

/** A count of all elements. */
export interface SizeRead extends Omit<FullRead, 'elements'> {
  readonly size: number
}

/** An element that was acknowledged or returned by a read at `sinceMs`. Every later read must contain it. */
interface KnownElement {
  readonly key: string
  readonly sinceMs: number
}

/** The maximum number of elements listed in a violation. */
const SHOWN_MAX = 5

/** `adds` has one operation per element, and the operation's key is the element. */
export function checkElements(adds: readonly Operation[], reads: readonly FullRead[]): Violation[] {
  const added = new Map(adds.map((add) => [add.key, add]))
  const known = adds.flatMap(({ key, type, returnMs }): KnownElement[] =>
    type === 'ok' && returnMs !== null ? [{ key, sinceMs: returnMs }] : [],
  )
  const proved = new Set(known.map(({ key }) => key))
  return reads
    .toSorted((left, right) => left.returnMs - right.returnMs)
    .flatMap((read) => {
      const { callMs, returnMs, elements } = read
      const shown = new Set(elements)
      const missing = known.filter(({ key, sinceMs }) => sinceMs < callMs && !shown.has(key))
      const unexpected = elements.filter((key) => {
        const add = added.get(key)
        return add === undefined || add.type === 'fail' || add.callMs > returnMs
      })
      const repeated = elements.filter((key) => !shown.delete(key))
      for (const key of elements)
        if (!proved.has(key)) {
          proved.add(key)
          known.push({ key, sinceMs: returnMs })
        }
      return [
        ...violation(
          read,
          'missed existing elements',
          missing.map(({ key }) => key),
          added,
        ),
        ...violation(read, 'returned elements that had not been added', unexpected, added),
        ...violation(read, 'returned duplicates', repeated, added),
      ]
    })
}

/** A count must include the elements that were acknowledged before it began, and no more than those that may have been added by its end. */
export function checkSizes(adds: readonly Operation[], reads: readonly SizeRead[]): Violation[] {
  return reads.flatMap(({ process, callMs, returnMs, size }) => {
    const least = adds.filter((add) => add.type === 'ok' && (add.returnMs ?? Infinity) < callMs).length
    const most = adds.filter((add) => add.type !== 'fail' && add.callMs <= returnMs).length
    if (least <= size && size <= most) return []
    const times = `[${callMs.toFixed(2)}, ${returnMs.toFixed(2)}]`
    const message = `a count by ${process} ${times} gave ${size} elements instead of ${least} to ${most}`
    return [{ checker: 'elements', message, operations: [] }]
  })
}

function violation(
  { process, callMs, returnMs }: FullRead,
  what: string,
  keys: readonly string[],
  added: ReadonlyMap<string, Operation>,
): Violation[] {
  if (keys.length === 0) return []
  const examples = keys.slice(0, SHOWN_MAX)
  const times = `[${callMs.toFixed(2)}, ${returnMs.toFixed(2)}]`
  const message = `a read by ${process} ${times} ${what}: ${keys.length} elements, ${examples.join(', ')}`
  return [{ checker: 'elements', message, operations: examples.flatMap((key) => added.get(key) ?? []) }]
}
