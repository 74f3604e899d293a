/**
 * Checks keys that expire, in the order that positions give. An entry that a write left at version v with deadline d is there for
 * operations evaluated at t < d, and gone at t >= d. The position of an answer holds its t, and the deadline of a write is its
 * own t + ttl. Among answers at one version, those that found the entry come before those that found it gone. Real time must
 * agree with this order, so that no expired entry comes back. Operations of unknown outcome may explain what the known ones do
 * not. Sweeps need no record, since they remove only entries that every later answer must find gone anyway. Evictions need one
 * (evictions.ts).
 */
import { groupBy, type Operation } from '../workload/history.ts'
import { answersOf, checkPositioned, checkRealTime, type Positioned, sortByPosition } from './positioned.ts'
import { checkStaleness } from './staleness.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('expiry')

/** The state that the writes so far left; `deadline` null = never, `value` undefined = not known. */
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
 * Returns the operations that took a version of their own. A touch or persist that found nothing to change is answered with the
 * version of the entry, which may be the newest of all. It took that version only if no other operation did, and if nobody knew
 * the version before it was called.
 */
function writersOf(operations: readonly Positioned[]): Set<Positioned> {
  const byVersion = groupBy(operations, ({ position }) => `${position.epoch}.${position.version}`)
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

/** Returns the state after the operation, or what is wrong with its answer. */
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
  // A touch or persist that changes nothing takes no version, so the entry must have had this deadline already.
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
