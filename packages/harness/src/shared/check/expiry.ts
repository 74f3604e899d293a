/**
 * Checks keys with a TTL by replaying their operations in position order. An entry written at version v with deadline d must be visible to
 * operations evaluated at t < d, and absent at t >= d. An answer's position includes its t, and a write's deadline is its own t + ttl.
 *
 * Among answers at the same version, hits are ordered before misses. This order must agree with real time, so that an expired entry never
 * reappears. An operation with an unknown outcome may explain an otherwise impossible answer. Expiry sweeps need not be recorded, because
 * they only remove entries that have already expired. Evictions must be recorded (evictions.ts).
 */
import type { Operation } from '../history/history.ts'
import { answersOf, checkPositioned, checkRealTime, type Positioned, sortByPosition } from './positioned.ts'
import { checkStaleness } from './staleness.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('expiry')

/** The key's state after the writes so far. `deadline` is null if the entry never expires, and `value` is undefined if it is unknown. */
interface State {
  readonly version: number
  readonly value: Operation['argument'] | undefined
  readonly deadline: number | null
}

/** Checks the operations of one key. */
export function checkExpiry(operations: readonly Operation[]): Violation[] {
  const unplaced = checkPositioned('expiry', operations)
  if (unplaced.length > 0) return unplaced
  const answers = answersOf(operations)
  const writers = writersOf(answers)
  const ordered = sortByPosition(answers, (answer) => writers.has(answer))
  const unknown = operations.filter(({ type }) => type === 'info')
  return [...checkRealTime(ordered), ...checkStaleness(ordered), ...checkStates(ordered, unknown)]
}

/**
 * Returns the operations that created a new version.
 *
 * A `touch` or `persist` that changes nothing returns the entry's existing version, and can be mistaken for a write. Such an operation is
 * treated as the writer only if no other operation wrote that version, and no answer had returned the version before the call.
 */
function writersOf(operations: readonly Positioned[]): Set<Positioned> {
  const byVersion = Map.groupBy(operations, ({ position }) => `${position.epoch}.${position.version}`)
  const writers = new Set<Positioned>()
  for (const group of byVersion.values()) {
    const sets = group.filter(({ f }) => f === 'set' || f === 'evict')
    const known = Math.min(...group.map(({ returnMs }) => returnMs ?? Infinity))
    const [deadlineChange] = group
      .filter(({ f, seen, position }) => changesDeadline(f) && seen?.version === position.version)
      .filter(({ callMs }) => callMs <= known)
      .toSorted((left, right) => left.position.t - right.position.t || left.callMs - right.callMs)
    for (const writer of sets.length > 0 || deadlineChange === undefined ? sets : [deadlineChange])
      writers.add(writer)
  }
  return writers
}

const changesDeadline = (f: Operation['f']): boolean => f === 'touch' || f === 'persist'

function checkStates(ordered: readonly Positioned[], unknown: readonly Operation[]): Violation[] {
  let state: State | null = null
  let last: Positioned | null = null
  for (const operation of ordered) {
    const mayBeUnknown = unknown.some(({ callMs }) => callMs <= (operation.returnMs ?? Infinity))
    const next = nextState(operation, state, mayBeUnknown)
    if (typeof next === 'string') return [violation(next, ...(last === null ? [] : [last]), operation)]
    state = next
    last = operation
  }
  return []
}

/** Returns the state after the operation, or an error message if its answer is wrong. */
function nextState(operation: Positioned, state: State | null, mayBeUnknown: boolean): State | null | string {
  const { f, seen, ttl, position, argument } = operation
  const { t } = position
  const isLive = state !== null && (state.deadline === null || state.deadline > t)
  if (f === 'set') {
    if (state !== null && state.version >= position.version) return 'a write did not increase the version'
    return { version: position.version, value: argument, deadline: ttl === undefined ? null : t + ttl }
  }
  if (f === 'evict') {
    const isVersion = state !== null && state.version === operation.expectedVersion
    return isVersion || mayBeUnknown ? null : 'an eviction removed a version that was not current'
  }
  if (seen === null || seen.version === null) {
    if (!isLive) return state
    return mayBeUnknown ? null : `the entry was gone at ${t}, before its deadline ${String(state.deadline)}`
  }
  if (f === 'get') return nextStateAfterGet(operation, seen.version, state, mayBeUnknown)
  if (!isLive && !mayBeUnknown) return 'found an entry that had expired or never existed'
  const deadline = f === 'persist' ? null : t + (ttl ?? 0)
  // An unchanged version means that the touch or persist was a no-op, so the entry must already have had this deadline.
  if (state?.version === seen.version && state.deadline !== deadline)
    return 'the deadline changed without a new version'
  if (state !== null && state.version > seen.version) return 'changed an entry that had already been replaced'
  return { version: seen.version, value: mayBeUnknown ? undefined : state?.value, deadline }
}

function nextStateAfterGet(
  { seen, position, expiresAt }: Positioned,
  version: number,
  state: State | null,
  mayBeUnknown: boolean,
): State | string {
  const deadline = expiresAt ?? null
  if (deadline !== null && deadline <= position.t)
    return `a read at ${position.t} returned an entry that expired at ${deadline}`
  const shown = { version, value: seen?.value, deadline }
  if (state === null || version > state.version)
    return mayBeUnknown ? shown : 'a read returned an entry that was never written'
  if (version < state.version) return 'a read returned an entry that had been replaced'
  if (state.deadline !== deadline)
    return `a read returned the deadline ${String(deadline)}, expected ${String(state.deadline)}`
  if (state.value !== undefined && state.value !== seen?.value) return 'a read returned the wrong value'
  return shown
}
