// Computes the effect of a command on one entry. These functions are pure, and independent of sessions, slots and the store.
import type {
  TransactionChange,
  Command,
  Condition,
  EntryClass,
  KeyCommandBody,
  NumericCommandBody,
} from '@quorate/protocol'
import {
  classAfterEdit,
  conditionHolds,
  deadlineAfter,
  deadlineSummaryAt,
  decodeLimitValue,
  encodeLimitValue,
  encodeValue,
  isFillLease,
  isPastSummary,
  limits,
  ownDeadlineAt,
  withOwnDeadline,
} from '@quorate/protocol'
import { unreachable } from '../assert.ts'
import { type ShardEntry, entryValue, type MaybeEntry, makeEntry } from '../entries/entry.ts'
import type { EntryChange } from '../replicated-state.ts'
import type { StoredResult } from '../sessions/stored-answer.ts'
import { decideLimit } from './sliding-window.ts'

/**
 * The outcome of a command. `entry` is null if the entry was removed. Every change consumes the next version. If nothing changed, the
 * answer gets the same position as a read.
 */
export type Execution =
  | { readonly changed: true; readonly entry: MaybeEntry; readonly result: StoredResult }
  | { readonly changed: false; readonly result: StoredResult }

/** The version and time to assign to a change. */
export interface WriteContext {
  readonly version: number
  /** The log clock, in ms. */
  readonly clock: number
}

/**
 * Returns true if a command is well-formed on the wire but invalid. For example, `ifVersion` 0 is invalid: a missing entry is reported as
 * version 0, but callers must test for it with `ifAbsent`.
 */
export function isUnknownCommand(command: Command | TransactionChange): boolean {
  switch (command.op) {
    case 'set':
      return (
        (command.ttl !== 0 && isInvalidTtl(command.ttl)) ||
        isInvalid(command.condition) ||
        isUnsafe(command.value)
      )
    case 'touch':
      return isInvalidTtl(command.ttl) || isInvalid(command.condition)
    case 'del':
    case 'persist':
    case 'check':
      return isInvalid(command.condition)
    case 'incr':
      return !Number.isSafeInteger(command.by)
    case 'limit':
      return command.max < 0 || command.cost < 0 || isInvalidTtl(command.windowMs)
    case 'transact':
      return command.changes.some(isUnknownCommand)
    default:
      return unreachable(command)
  }
}

/** A command on a single key. */
export type SingleCommand = Pick<Command, 'key' | 'visibleOnly'> & (KeyCommandBody | NumericCommandBody)

/** How watches and keyspace notifications report each command's change. */
export const changeKinds: Readonly<Record<SingleCommand['op'], EntryChange['kind']>> = {
  set: 'set',
  incr: 'counted',
  limit: 'set',
  touch: 'redated',
  persist: 'redated',
  del: 'deleted',
}

/** Executes a command. `before` is null if there is no such entry, or if it has expired. */
export function execute(command: SingleCommand, before: MaybeEntry, writeContext: WriteContext): Execution {
  if ('condition' in command && !conditionHolds(command.condition, before?.version ?? 0))
    return conditionFailed(before)
  switch (command.op) {
    case 'set': {
      const { version, clock } = writeContext
      const deadline = command.ttl === 0 ? 0 : deadlineAfter(clock, command.ttl)
      const value = encodeValue(command.value)
      const entry = makeEntry(
        command.key,
        value,
        version,
        deadline,
        command.evict === false,
        command.entryClass,
      )
      return { changed: true, entry, result: { type: 'written', version } }
    }
    case 'del':
      if (before === null || (command.ifLoaded === true && !isLoaded(before)))
        return { changed: false, result: { type: 'deleted', existed: false } }
      return { changed: true, entry: null, result: { type: 'deleted', existed: true } }
    case 'incr':
      return increment(command, before, writeContext.version)
    case 'limit':
      return limit(command, before, writeContext)
    case 'touch':
      return updateDeadline(command, before, deadlineAfter(writeContext.clock, command.ttl), writeContext)
    case 'persist':
      return updateDeadline(command, before, 0, writeContext)
    default:
      return unreachable(command)
  }
}

/** The fill lease of an older client has no class, but its load would store a value that is as old. */
const isLoaded = ({ entryClass, value }: ShardEntry): boolean =>
  entryClass === 'loaded' || isFillLease(value.subarray(1))

/** Sets a new deadline on the entry. Like any other change, this gives the entry a new version. */
function updateDeadline(
  { key, entryClass }: { readonly key: Uint8Array; readonly entryClass?: EntryClass | undefined },
  before: MaybeEntry,
  deadline: number,
  { version, clock }: WriteContext,
): Execution {
  if (before === null || isPastSummary(deadlineSummaryAt(before.value, 1), clock))
    return { changed: false, result: { type: 'touched', version: 0 } }
  if (ownDeadlineAt(before.deadline, before.value, 1) === deadline)
    return { changed: false, result: { type: 'touched', version: before.version } }
  // A hash whose fields expire has the key's deadline in its head, and still expires with its last field.
  const head = withOwnDeadline(deadline, before.value, 1)
  const entry = makeEntry(
    key,
    head?.bytes ?? before.value,
    version,
    head?.deadline ?? deadline,
    before.pinned,
    entryClass ?? before.entryClass,
  )
  return { changed: true, entry, result: { type: 'touched', version } }
}

function increment(
  { key, by, evict, visibleOnly }: Extract<SingleCommand, { op: 'incr' }>,
  before: MaybeEntry,
  version: number,
): Execution {
  const value = before === null ? null : entryValue(before)
  if (value !== null && value.type !== 'integer') return { changed: false, result: { type: 'notANumber' } }
  const integer = (value?.integer ?? 0) + by
  if (!Number.isSafeInteger(integer)) return { changed: false, result: { type: 'overflow' } }
  const encoded = encodeValue({ type: 'integer', integer })
  const pinned = evict === false || before?.pinned === true
  const entry = makeEntry(
    key,
    encoded,
    version,
    before?.deadline ?? 0,
    pinned,
    // Only an application's `incr` has this flag. The Redis port's counters get their class as its other keys do.
    visibleOnly === true ? 'kept' : classAfterEdit(before?.entryClass),
  )
  return { changed: true, entry, result: { type: 'counted', version, integer } }
}

function limit(
  command: Extract<SingleCommand, { op: 'limit' }>,
  before: MaybeEntry,
  { clock, version }: WriteContext,
): Execution {
  const value = before === null ? null : entryValue(before)
  const stored = value === null ? [] : value.type === 'bytes' ? decodeLimitValue(value.bytes) : null
  if (stored === null) return { changed: false, result: { type: 'wrongType' } }
  const { result, buckets } = decideLimit(stored, command, clock)
  if (buckets === null) return { changed: false, result }
  const encoded = encodeValue({ type: 'bytes', bytes: encodeLimitValue(buckets) })
  // The entry expires with its last bucket, so an idle key takes no space.
  const deadline = buckets.at(-1)?.[0] ?? clock
  // The entry needs no class, because its value shows that it is kept.
  const entry = makeEntry(command.key, encoded, version, deadline, command.evict === false)
  return { changed: true, entry, result }
}

function conditionFailed(before: ShardEntry | null): Execution {
  const value = before === null ? null : entryValue(before)
  return {
    changed: false,
    result: { type: 'lost', version: before?.version ?? 0, value, valueOmitted: false },
  }
}

function isInvalid(condition: Condition): boolean {
  return condition.type === 'ifVersion' && !(Number.isSafeInteger(condition.version) && condition.version > 0)
}

function isInvalidTtl(ttl: number): boolean {
  return !Number.isSafeInteger(ttl) || ttl < 1 || ttl > limits.ttlMs
}

function isUnsafe(value: Extract<Command, { op: 'set' }>['value']): boolean {
  return value.type === 'integer' && !Number.isSafeInteger(value.integer)
}
