/**
 * Checks keys that `getOrSet` fills. Positions define a total order of all client operations and evictions. This order must agree with real
 * time, and every answer must follow from the writes before it:
 *
 * - A value only disappears through a deletion, a reported eviction or expiry.
 * - A fill lease is only stored if the key has no entry or the previous lease has expired.
 * - A loaded value is only stored if its lease still exists (H9, H10).
 *
 * An operation with an unknown outcome may be assumed to have taken effect, but only once. After a failed `del`, the client's
 * repeats may also remove any lease or loaded value, but no value of a `set`, until that client has read the key again.
 */
import type { Operation } from '../history/history.ts'
import { placedByKey } from './judge.ts'
import { answersOf, checkPositioned, checkRealTime, type Positioned, sortByPosition } from './positioned.ts'
import { type Violation, violationsOf } from './violation.ts'

/** The value that a history shows for a key that is being loaded. */
export const LEASE = 'lease'

export interface FillOperation extends Operation {
  /** For a fill lease: the log time until which no other caller may load, in ms. */
  readonly leaseUntil?: number
  /** For an unconditional `del` that failed: when it did, in ms. The client repeats it from then on. */
  readonly keptMs?: number
}

const violation = violationsOf('fills')

type Answer = Positioned<FillOperation>

/** The key's current entry. `deadline` is null if the entry never expires, and undefined if it is unknown. */
interface State {
  readonly version: number
  readonly value: FillOperation['argument'] | undefined
  readonly deadline: number | null | undefined
  readonly leaseUntil?: number | undefined
  /** For a lease or a loaded value: the earliest time at which it can have been written, in ms. */
  readonly loadedMs?: number | undefined
}

/** The entry that an operation observed. Version 0 means that the key had no entry. */
interface ObservedEntry {
  readonly version: number
  readonly value?: FillOperation['argument']
  readonly deadline?: number | null
}

interface Losses {
  /** The number of missing values so far that can only be explained by a write or deletion with an unknown outcome. */
  explained: number
  /** The repeats that have begun so far can remove the loaded entries that were written up to this time, in ms. */
  repeatedUntilMs: number
}

/** The number of preceding operations that a violation lists along with the offending operation. */
const SHOWN_BEFORE = 6

export function checkFills(operations: readonly FillOperation[]): Violation[] {
  return [...placedByKey(operations).values()].flatMap(checkKey)
}

function checkKey(operations: readonly FillOperation[]): Violation[] {
  const ordered = sortByPosition(answersOf(operations))
  const unknown = operations.filter(({ type }) => type === 'info')
  const misplaced = [...checkPositioned('fills', operations), ...checkRealTime(ordered)]
  if (misplaced.length > 0) return misplaced
  const duplicate = checkVersions(ordered)
  if (duplicate !== null) return [duplicate]
  const losses: Losses = { explained: 0, repeatedUntilMs: -Infinity }
  const repeats = repeatsOf(operations)
  let state: State | null = null
  for (const [at, operation] of ordered.entries()) {
    const indeterminate = unknown.filter(({ callMs }) => callMs <= (operation.returnMs ?? Infinity))
    for (const { fromMs, toMs } of repeats)
      if (fromMs <= (operation.returnMs ?? Infinity))
        losses.repeatedUntilMs = Math.max(losses.repeatedUntilMs, toMs)
    const next = nextState(operation, state, indeterminate, losses)
    if (typeof next === 'string')
      return [violation(next, ...ordered.slice(Math.max(0, at - SHOWN_BEFORE), at + 1))]
    state = next
  }
  return []
}

/** Returns when each failed `del` may be repeated. A later read of its client succeeds only after the last repeat. */
function repeatsOf(operations: readonly FillOperation[]): { fromMs: number; toMs: number }[] {
  return operations.flatMap(({ process, keptMs }) => {
    if (keptMs === undefined) return []
    const read = operations.find(
      (one) =>
        one.f === 'get' &&
        one.type === 'ok' &&
        one.callMs > keptMs &&
        clientOf(one.process) === clientOf(process),
    )
    return [{ fromMs: keptMs, toMs: read?.returnMs ?? Infinity }]
  })
}

/** The workers of the client `c3` are named `c3.1`, `c3.2` and so on. */
const clientOf = (worker: string): string | undefined => worker.split('.')[0]

/** Checks that no two writes have the same version, and that no value has two versions (clients never write the same value twice). */
function checkVersions(ordered: readonly Answer[]): Violation | null {
  const writes = new Map<number, Answer>()
  const values = new Map<number, readonly [version: number, operation: Answer]>()
  for (const operation of ordered) {
    const { applied, argument, seen, position } = operation
    const { version } = position
    if (applied) {
      const other = writes.get(version)
      if (other !== undefined) return violation('two writes have the same version', other, operation)
      writes.set(version, operation)
    }
    const [value, shown] = applied ? [argument, version] : [seen?.value, seen?.version]
    if (typeof value !== 'number' || typeof shown !== 'number') continue
    const [known, other] = values.get(value) ?? [shown, operation]
    if (known !== shown) return violation(`value ${value} has two versions`, other, operation)
    values.set(value, [shown, operation])
  }
  return null
}

/** Returns the state after the operation, or an error message if its answer is wrong. */
function nextState(
  operation: Answer,
  state: State | null,
  indeterminate: readonly FillOperation[],
  losses: Losses,
): State | null | string {
  const { f, applied, argument, ttl, leaseUntil, position, seen, expectedVersion } = operation
  if (f === 'cas' && !applied && seen !== null && (seen.version ?? 0) === expectedVersion)
    return 'a conditional set failed although its condition held'
  const observed = observedBy(operation)
  if (f === 'del' && applied && observed === null && !mayBeLive(state, position.t, indeterminate))
    return 'deleted an entry that did not exist'
  const before =
    observed === null
      ? state
      : reconcile(observed, f === 'evict' ? 0 : position.t, state, indeterminate, losses)
  if (!applied || typeof before === 'string') return before
  if (f === 'del' || f === 'evict') return null
  if (argument === LEASE && before !== null && isLive(before, position.t)) {
    if (typeof before.value === 'number') return 'a load started although the key has a value'
    // The old lease must have expired by the time of the read that preceded this write. The write's own timestamp may be earlier than the
    // read's, because a new leader's clock may lag.
    const readAt = (leaseUntil ?? 0) - (ttl ?? 0)
    if (before.leaseUntil !== undefined && before.leaseUntil > readAt)
      return 'two callers hold the lease at the same time'
  }
  const deadline = ttl === undefined ? null : position.t + ttl
  return { version: position.version, value: argument, deadline, leaseUntil, loadedMs: loadedMsOf(operation) }
}

/** Returns the entry that the operation observed, or null if its answer reveals nothing about the entry. */
function observedBy({ f, applied, seen, expectedVersion, expiresAt }: Answer): ObservedEntry | null {
  if (applied) return expectedVersion === null ? null : { version: expectedVersion }
  if (seen === null) return null
  if (seen.version === null) return { version: 0 }
  const { version, value } = seen
  return f === 'get' ? { version, value, deadline: expiresAt ?? null } : { version, value }
}

function reconcile(
  observed: ObservedEntry,
  t: number,
  state: State | null,
  indeterminate: readonly FillOperation[],
  losses: Losses,
): State | null | string {
  const liveEntry = state !== null && isLive(state, t) ? state : null
  if (observed.version === 0) {
    // Keep the state, because an expired entry may still be evicted later.
    if (liveEntry === null) return state
    if (liveEntry.deadline === undefined || explainsLoss(liveEntry, indeterminate, losses)) return null
    return `version ${liveEntry.version} is gone at ${t}, before its deadline ${String(liveEntry.deadline)}`
  }
  if (liveEntry?.version === observed.version) {
    if (observed.value !== undefined && liveEntry.value !== undefined && observed.value !== liveEntry.value)
      return 'a read returned the wrong value'
    if (
      observed.deadline === undefined ||
      liveEntry.deadline === undefined ||
      observed.deadline === liveEntry.deadline
    )
      return { ...liveEntry, deadline: observed.deadline ?? liveEntry.deadline }
    return `a read returned the deadline ${String(observed.deadline)}, expected ${String(liveEntry.deadline)}`
  }
  const writes = indeterminate.filter(
    ({ f, argument }) => f !== 'del' && (observed.value === undefined || argument === observed.value),
  )
  if (writes.length > 0 && observed.version > (state?.version ?? 0)) {
    const loadedMs = Math.min(...writes.map((write) => loadedMsOf(write) ?? Infinity))
    return {
      version: observed.version,
      value: observed.value,
      deadline: observed.deadline,
      loadedMs: Number.isFinite(loadedMs) ? loadedMs : undefined,
    }
  }
  return `found version ${observed.version}, expected ${liveEntry === null ? 'no entry' : `version ${liveEntry.version}`}`
}

/** Only `getOrSet` writes conditionally. */
const loadedMsOf = ({ f, callMs }: FillOperation): number | undefined => (f === 'cas' ? callMs : undefined)

const isLive = ({ deadline }: State, t: number): boolean =>
  deadline === null || deadline === undefined || deadline > t

const mayBeLive = (state: State | null, t: number, indeterminate: readonly FillOperation[]): boolean =>
  (state !== null && isLive(state, t)) || indeterminate.some(({ f }) => f !== 'del')

/**
 * Returns whether an operation with an unknown outcome can explain a missing value, by removing it or by replacing it with a value that has
 * since expired.
 * - A conditional operation can only explain the loss of the version that it expected.
 * - An unconditional operation takes effect at most once, so each can explain only one loss.
 * - The repeats of a `del` explain the loss of any number of loaded entries.
 */
function explainsLoss(
  { version, loadedMs }: State,
  indeterminate: readonly FillOperation[],
  losses: Losses,
): boolean {
  if (loadedMs !== undefined && loadedMs <= losses.repeatedUntilMs) return true
  if (indeterminate.some(({ expectedVersion }) => expectedVersion === version)) return true
  losses.explained += 1
  return indeterminate.filter(({ expectedVersion }) => expectedVersion === null).length >= losses.explained
}
