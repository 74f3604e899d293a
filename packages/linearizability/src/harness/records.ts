/**
 * Converts the harness's operations on one key into the records of a model.
 * - An entry is identified by both value and version, so a mismatched version appears as a wrong value.
 * - A conditional set records the entry that it expects. If it failed and returned the current entry, it is recorded as a read.
 * - A stale read may return any state, so it has no time bounds. Only its reported position constrains it.
 */
import { canonicalJson } from '../history/json-value.ts'
import type { HistoryRecord } from '../history/record.ts'
import { isPositioned, type Operation, type Seen } from './operation.ts'

/** The checker measures time in nanoseconds. */
export const NS_PER_MS = 1_000_000
const END_OF_TIME: number = Number.MAX_SAFE_INTEGER

export interface RecordedOperation<One extends Operation = Operation> {
  readonly record: HistoryRecord
  readonly operation: One
}

/** Records the operations of one register whose writes have unique values: get, set, cas, del, evict. */
export function registerRecords(operations: readonly Operation[]): RecordedOperation[] {
  const versions = versionsOf(operations)
  const values = new Map([...versions].map(([value, version]) => [version, value]))
  const hasUnknown = operations.some(({ type }) => type === 'info')
  const written = ({ argument, position }: Operation): string => {
    const version = versions.get(argument) ?? position?.version
    return entry(argument, version ?? null)
  }
  const expected = ({ expectedVersion: version }: Operation): string | null =>
    version === null || version === 0 ? null : entry(values.get(version) ?? null, version)
  return operations.flatMap((operation): RecordedOperation[] => {
    const { f, applied, seen, type } = operation
    const toRecord = (fields: Partial<HistoryRecord>): RecordedOperation => ({
      operation,
      record: { ...baseRecord(operation, versions.get(operation.argument), operations), ...fields },
    })
    const read = (found: Seen): RecordedOperation => toRecord({ f: 'get', result: shown(found) })
    switch (f) {
      case 'get':
        return [seen === null ? toRecord({ f }) : read(seen)]
      case 'set':
        return [toRecord({ f, value: written(operation) })]
      case 'cas':
        if (type === 'ok' && !applied && seen !== null) return [read(seen)]
        return [
          toRecord({
            f,
            value: [expected(operation), written(operation)],
            result: type === 'ok' ? applied : undefined,
          }),
        ]
      case 'del':
        return [toRecord({ f, result: type === 'ok' ? applied : undefined })]
      case 'evict':
        return [...foundByEviction(operation, values, hasUnknown), toRecord({ f })]
      case 'incr':
      case 'touch':
      case 'persist':
        throw new Error(`${f} is not supported on the register ${operation.key}`)
    }
  })
}

/**
 * Records the operations of one register whose values do not reveal which write stored them. A version counts only if the answer of a
 * write has it. Any other entry can come from each unanswered write of its value.
 */
export function valueRecords(operations: readonly Operation[]): RecordedOperation[] {
  const answered = new Set(possibleWrites(operations).map(({ seen }) => seen?.version ?? null))
  const hasUnknownVersion = answered.has(null)
  const nameOf = ({ value, version }: Seen): string | null =>
    value === null ? null : entry(canonicalJson(value), answered.has(version) ? version : null)
  const entries = new Map<number, string | null>([[0, null]])
  for (const { seen } of operations)
    if (seen !== null && seen.version !== null) entries.set(seen.version, nameOf(seen))
  const fieldsOf = (operation: Operation): Partial<HistoryRecord> => {
    const { f, type, argument, applied, seen } = operation
    const hasLost = f === 'cas' && type === 'ok' && !applied
    if (f === 'get' || (hasLost && seen !== null)) return { f: 'get', result: seen && nameOf(seen) }
    const value = nameOf({ value: argument, version: seen?.version ?? null })
    if (f !== 'cas') return { f, value, result: applied }
    const version = operation.expectedVersion ?? 0
    // The entries of unanswered writes share a name, so a condition can fail on an entry with the name that it expects.
    if (hasLost && version !== 0 && !answered.has(version)) return { f: 'get', type: 'info' }
    const expected = entries.get(version)
    if (expected === undefined && hasUnknownVersion) return { f: 'set', value }
    return { f, value: [expected === undefined ? entry(null, version) : expected, value], result: applied }
  }
  return operations.map((operation) => ({
    operation,
    record: { ...baseRecord(operation, undefined, operations), ...fieldsOf(operation) },
  }))
}

/** Returns each set and cas that has, or may have, stored its value. */
export const possibleWrites = (operations: readonly Operation[]): Operation[] =>
  operations.filter(({ f, type, applied }) => (f === 'set' || f === 'cas') && (applied || type === 'info'))

/** Records the operations of one counter: get, incr, del, evict. */
export function counterRecords(operations: readonly Operation[]): RecordedOperation[] {
  return operations.map((operation) => {
    const { f, type, argument, applied, seen } = operation
    const answer = f === 'del' ? applied : (seen?.value ?? null)
    const result = type === 'ok' && f !== 'evict' ? answer : undefined
    const value = f === 'incr' ? (argument ?? undefined) : undefined
    return { operation, record: { ...baseRecord(operation, undefined, operations), f, value, result } }
  })
}

/**
 * Records the operations of one key with a TTL: get, set, del, touch, persist, evict. Stale reads are omitted, because they may return an
 * entry that no longer exists.
 */
export function expiringRecords(operations: readonly Operation[]): RecordedOperation[] {
  const current = operations.filter(({ how }) => how !== 'stale')
  const clocks = clocksOf(current)
  return current.map((operation): RecordedOperation => {
    const { f, type, applied, argument, seen, ttl } = operation
    const common = { ...baseRecord(operation, undefined, operations), f, ttl, clock: clocks.get(operation) }
    // The time of an eviction is unknown, so it is recorded as indeterminate. The checker can then place it wherever an entry is missing.
    if (f === 'evict')
      return { operation, record: { ...common, type: 'info', return: null, clock: undefined } }
    if (f === 'set') return { operation, record: { ...common, value: argument ?? undefined } }
    const result = type !== 'ok' ? undefined : f === 'get' ? (seen?.value ?? null) : applied
    return { operation, record: { ...common, result } }
  })
}

/**
 * Returns the log time at which each answer was evaluated, adjusted so that it never decreases.
 *
 * A leader may serve a read at a log time that is ahead of the next leader's clock, so a read's time is capped at the time of the
 * operations that follow it. This is safe because entries only expire through the log: the read would have had the same result at any time
 * since the preceding write.
 */
function clocksOf(operations: readonly Operation[]): Map<Operation, number> {
  const clocks = new Map<Operation, number>()
  const positioned = operations.filter(isPositioned)
  const answered = positioned.filter(({ f }) => f !== 'evict')
  let earliest = Infinity
  let earliestAnswer = Infinity
  // Iterate in reverse position order. In position order, a write or an eviction precedes the reads at its version.
  for (const operation of positioned.toSorted(
    (left, right) =>
      right.position.version - left.position.version || Number(left.applied) - Number(right.applied),
  )) {
    // An eviction has no timestamp, but it happened no later than any answer that follows it.
    if (operation.f === 'evict') {
      earliest = Math.min(earliest, earliestAnswer)
      continue
    }
    earliestAnswer = Math.min(earliestAnswer, operation.position.t)
    if (operation.applied) earliest = Math.min(earliest, operation.position.t)
    clocks.set(operation, Math.min(operation.position.t, earliest))
  }
  const byCall = answered.toSorted((left, right) => right.callMs - left.callMs)
  let next = 0
  earliest = Infinity
  for (const operation of answered.toSorted((left, right) => (right.returnMs ?? 0) - (left.returnMs ?? 0))) {
    for (
      let later = byCall[next];
      later !== undefined && later.callMs > (operation.returnMs ?? 0);
      later = byCall[next]
    ) {
      earliest = Math.min(earliest, clocks.get(later) ?? Infinity)
      next += 1
    }
    if (!operation.applied) clocks.set(operation, Math.min(clocks.get(operation) ?? 0, earliest))
  }
  return clocks
}

/**
 * Adds a synthetic read to check that the evicted version was current just before the eviction. Returns nothing if a write with an unknown
 * outcome may have stored that version.
 */
function foundByEviction(
  operation: Operation,
  values: ReadonlyMap<number, Operation['argument']>,
  hasUnknown: boolean,
): RecordedOperation[] {
  const { expectedVersion: removed, position } = operation
  if (removed === null || position === null) return []
  const value = values.get(removed)
  if (value === undefined && hasUnknown) return []
  const record = {
    ...baseRecord(operation, undefined, []),
    f: 'get',
    result: entry(value ?? null, removed),
    version: position.version - 1,
  }
  return [{ operation, record }]
}

/** Returns the fields common to all records: the caller, the call and return times, and the position that the system assigned. */
function baseRecord(
  { process, type, key, callMs, returnMs, position, how }: Operation,
  seenVersion: number | undefined,
  operations: readonly Operation[],
): HistoryRecord {
  // A write with an unknown outcome has no position, but its version is known if a read returned its value.
  const version = position?.version ?? (type === 'info' ? seenVersion : undefined)
  return {
    process,
    type,
    f: '',
    key,
    value: undefined,
    result: undefined,
    call: how === 'stale' ? 0 : Math.round(callMs * NS_PER_MS),
    return:
      type !== 'ok' ? null : how === 'stale' ? END_OF_TIME : Math.round((returnMs ?? callMs) * NS_PER_MS),
    epoch: version === undefined ? undefined : (position?.epoch ?? epochAt(version, operations)),
    version,
    clock: undefined,
    ttl: undefined,
  }
}

/** Returns the epoch in effect at `version`: the highest epoch among the answers up to that version. */
function epochAt(version: number, operations: readonly Operation[]): number {
  let epoch = 0
  for (const { position } of operations)
    if (position !== null && position.version <= version) epoch = Math.max(epoch, position.epoch)
  return epoch
}

/** Returns the version of each value. Each register value is written only once, so any read of it reveals the version of its write. */
function versionsOf(operations: readonly Operation[]): Map<Operation['argument'], number> {
  const versions = new Map<Operation['argument'], number>()
  for (const { type, applied, seen } of operations) {
    if (type !== 'ok' || seen === null || seen.value === null || seen.version === null) continue
    // The write's own answer prevails. Otherwise one wrong read would make the correct reads of its value look wrong.
    if (applied || !versions.has(seen.value)) versions.set(seen.value, seen.version)
  }
  return versions
}

/** Returns null if there was no entry. A value without a version comes from a store that has no versions. */
function shown({ value, version }: Seen): string | null {
  return version === null && value === null ? null : entry(value, version)
}

function entry(value: Operation['argument'], version: number | null): string {
  return `${String(value ?? '?')}#${version ?? '?'}`
}
