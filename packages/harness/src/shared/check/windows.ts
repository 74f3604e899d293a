/**
 * Checks fixed-window counters. Positions define a total order of the answers, and each answer must follow from the previous answers. A
 * counter always has an expiry time, which never changes, and each `incr` is applied once. A counter only resets when its window ends or an
 * eviction is reported. Each `incr` with an unknown outcome may account for one extra increment.
 */
import type { Operation } from '../history/history.ts'
import { placedByKey } from './judge.ts'
import { answersOf, checkPositioned, checkRealTime, type Positioned, sortByPosition } from './positioned.ts'
import type { Violation } from './violation.ts'

/** `end` is null until an answer reveals the window's expiry time. */
interface CounterWindow {
  readonly count: number
  readonly end: number | null
}

/** Checks the counters, assuming that every `incr` adds 1 and uses the given `ttl`. */
export function checkWindows(operations: readonly Operation[], ttl: number): Violation[] {
  return [...placedByKey(operations).values()].flatMap((ofKey) => checkKey(ofKey, ttl))
}

function checkKey(operations: readonly Operation[], ttl: number): Violation[] {
  const ordered = sortByPosition(answersOf(operations))
  const misplaced = [...checkPositioned('windows', operations), ...checkRealTime(ordered)]
  if (misplaced.length > 0) return misplaced
  const unknown = operations.filter(({ type, f }) => type === 'info' && f === 'incr')
  let window: CounterWindow | null = null
  let explained = 0
  let last: Positioned | null = null
  for (const operation of ordered) {
    const next = nextWindow(operation, window, ttl)
    if (typeof next === 'string') return [violation(next, ...(last === null ? [] : [last]), operation)]
    explained += next.unseen
    const unknownCount = unknown.filter(({ callMs }) => callMs <= (operation.returnMs ?? Infinity)).length
    if (explained > unknownCount)
      return [
        violation('has a count above the number of increments', ...(last === null ? [] : [last]), operation),
      ]
    window = next.window
    last = operation
  }
  return []
}

/**
 * Applies one operation to the model of a counter. `unseen` is the number of increments with an unknown outcome that must have happened to
 * explain the observed count. Returns a message instead if the observation is impossible.
 */
function nextWindow(
  { f, seen, position: { t }, expiresAt }: Positioned,
  window: CounterWindow | null,
  ttl: number,
): { readonly window: CounterWindow | null; readonly unseen: number } | string {
  if (f === 'evict') return { window: null, unseen: 0 }
  const liveWindow = window !== null && (window.end === null || window.end > t) ? window : null
  const isKnown = liveWindow !== null && liveWindow.end !== null
  const count = Number(seen?.value ?? 0)
  const own = f === 'incr' ? 1 : 0
  if (count === own) {
    if (isKnown) return `was reset at ${t}, before the end of its window at ${liveWindow.end}`
    return { window: own === 0 ? null : { count, end: t + ttl }, unseen: 0 }
  }
  if (f === 'get') {
    if (expiresAt === undefined) return 'has no expiry time'
    if (expiresAt <= t || expiresAt > t + ttl)
      return `was read at ${t} with the out-of-range expiry time ${expiresAt}`
    if (isKnown && liveWindow.end !== expiresAt) return `expires at ${expiresAt}, expected ${liveWindow.end}`
  }
  const end = expiresAt ?? liveWindow?.end ?? null
  const unseen = count - own - (liveWindow?.count ?? 0)
  if (unseen >= 0) return { window: { count, end }, unseen }
  // If the window's end is unknown, it may have expired, and unacknowledged increments may have started a new window.
  return isKnown
    ? `lost an increment: the count is ${count} after ${liveWindow.count}`
    : { window: { count, end }, unseen: count - own }
}

function violation(message: string, ...operations: Operation[]): Violation {
  return { checker: 'windows', message: `${operations.at(-1)?.key} ${message}`, operations }
}
