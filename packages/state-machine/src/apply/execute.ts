// What a command does to one entry. Pure: it knows no session, slot or store.
import type { Change, Command, Condition, KeyCommandBody, NumericCommandBody } from '@quorate/protocol'
import { encodeValue, limits } from '@quorate/protocol'
import { unreachable } from '../assert.ts'
import { type Entry, entryValue, type MaybeEntry, makeEntry } from '../entries/entry.ts'
import type { EntryChange } from '../replicated-state.ts'
import type { StoredResult } from '../sessions/stored-answer.ts'

/**
 * The result of a command. `entry` null: removed. Every change takes the next version; without a change the answer has the position of a
 * read.
 */
export type Execution =
  | { readonly changed: true; readonly entry: MaybeEntry; readonly result: StoredResult }
  | { readonly changed: false; readonly result: StoredResult }

/** The version and the time that a change gets. */
export interface WriteContext {
  readonly version: number
  /** The log clock, ms. */
  readonly clock: number
}

/**
 * True for a command that is well-formed on the wire and still invalid. `ifVersion` 0 is such a condition: a missing entry shows version
 * 0, but `ifAbsent` is how to ask for it.
 */
export function isUnknownCommand(command: Command | Change): boolean {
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
    case 'transact':
      return command.changes.some(isUnknownCommand)
    default:
      return unreachable(command)
  }
}

/** What is done to one key. */
export type SingleCommand = { readonly key: Uint8Array } & (KeyCommandBody | NumericCommandBody)

/** How watches and keyspace notifications report each command's change. */
export const changeKinds: Readonly<Record<SingleCommand['op'], EntryChange['kind']>> = {
  set: 'set',
  incr: 'counted',
  touch: 'redated',
  persist: 'redated',
  del: 'deleted',
}

/** Executes a command. `before` is null if there is no such entry, or if it has expired. */
export function execute(command: SingleCommand, before: MaybeEntry, writeContext: WriteContext): Execution {
  switch (command.op) {
    case 'set': {
      if (!conditionHolds(command.condition, before)) return conditionFailed(before)
      const { version, clock } = writeContext
      const deadline = command.ttl === 0 ? 0 : deadlineAfter(clock, command.ttl)
      const value = encodeValue(command.value)
      const entry = makeEntry(command.key, value, version, deadline, command.evict === false)
      return { changed: true, entry, result: { type: 'written', version } }
    }
    case 'del':
      if (!conditionHolds(command.condition, before)) return conditionFailed(before)
      if (before === null) return { changed: false, result: { type: 'deleted', existed: false } }
      return { changed: true, entry: null, result: { type: 'deleted', existed: true } }
    case 'incr':
      return increment(command.key, command.by, before, writeContext.version)
    case 'touch':
      if (!conditionHolds(command.condition, before)) return conditionFailed(before)
      return updateDeadline(
        command.key,
        before,
        deadlineAfter(writeContext.clock, command.ttl),
        writeContext.version,
      )
    case 'persist':
      if (!conditionHolds(command.condition, before)) return conditionFailed(before)
      return updateDeadline(command.key, before, 0, writeContext.version)
    default:
      return unreachable(command)
  }
}

/** Returns the same entry with another deadline. That is a change like any other, with a version of its own. */
function updateDeadline(key: Uint8Array, before: MaybeEntry, deadline: number, version: number): Execution {
  if (before === null) return { changed: false, result: { type: 'touched', version: 0 } }
  if (before.deadline === deadline)
    return { changed: false, result: { type: 'touched', version: before.version } }
  const entry = makeEntry(key, before.value, version, deadline, before.pinned)
  return { changed: true, entry, result: { type: 'touched', version } }
}

/** Returns the deadline, a valid one for any stamp. */
export function deadlineAfter(clock: number, ttl: number): number {
  return Math.min(clock + ttl, Number.MAX_SAFE_INTEGER)
}

function increment(key: Uint8Array, by: number, before: MaybeEntry, version: number): Execution {
  const value = before === null ? null : entryValue(before)
  if (value !== null && value.type !== 'integer') return { changed: false, result: { type: 'notANumber' } }
  const integer = (value?.integer ?? 0) + by
  if (!Number.isSafeInteger(integer)) return { changed: false, result: { type: 'overflow' } }
  const encoded = encodeValue({ type: 'integer', integer })
  // A counter keeps its deadline and its pin.
  const entry = makeEntry(key, encoded, version, before?.deadline ?? 0, before?.pinned ?? false)
  return { changed: true, entry, result: { type: 'counted', version, integer } }
}

export function conditionHolds(condition: Condition, before: MaybeEntry): boolean {
  switch (condition.type) {
    case 'always':
      return true
    case 'ifVersion':
      return before !== null && before.version === condition.version
    case 'ifAbsent':
      return before === null
    case 'ifPresent':
      return before !== null
    default:
      return unreachable(condition)
  }
}

function conditionFailed(before: Entry | null): Execution {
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
