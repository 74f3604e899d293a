// The two commands with which a native client reads and writes a large value. They pass stored bytes through unchanged, and give
// conditions their native meaning: a placeholder of `getOrSet` is an entry, with a version (docs/internals/collections.md, "Large values").
//
// They return and compare versions, which an unapplied change lacks. Clients send them as large programs, which see only applied state.
import {
  bufferOf,
  classAfterEdit,
  type Condition,
  conditionHolds,
  conditionTypes,
  deadlineAfter,
  decodeTaggedValue,
  isTaggedValue,
  largeWriteOutcomes,
  type Reply,
  type Value,
  valueHeaderOf,
} from '@quorate/protocol'
import { EMPTY_BUFFER, integerOf, syntaxError } from '../arguments.ts'
import { type CommandContext, type KeyCommands, keyOf } from '../command.ts'
import { draftEntry } from '../draft.ts'
import { CommandError, TransactionAbort } from '../errors.ts'
import { largeHeadOf, readLargeRange, wholeValueOf, writeValue } from '../strings/large-value.ts'

/** `GETVALUE key [header]`. The reply is described at `encodeLargeRead`. */
function getValue([name = EMPTY_BUFFER, part]: readonly Buffer[], context: CommandContext): Reply {
  const { draft, host } = context
  if (part !== undefined && String(part) !== 'header') syntaxError()
  const key = keyOf(context, name)
  const version = draft.versionOf(key)
  const entry = draft.getInternal(key)
  if (entry === null) return [0, 0, host.now, null]
  const value = (part === undefined ? wholeValueOf : headerOf)(context, key, entry.value)
  return [
    version,
    entry.expiresAt,
    host.now,
    value.type === 'integer' ? value.integer : bufferOf(value.bytes),
  ]
}

/** Reads only the first page of a large value, unless its tags go on beyond that page. */
function headerOf(context: CommandContext, key: Buffer, stored: Value): Value {
  const head = largeHeadOf(stored)
  if (head === null) return valueHeaderOf(stored)
  const bytes = readLargeRange(context, key, head, 0, Math.min(head.pageLength, head.length))
  const isCut = isTaggedValue(bytes) && decodeTaggedValue(bytes) === null
  return valueHeaderOf(isCut ? wholeValueOf(context, key, stored) : { type: 'bytes', bytes })
}

/** `SETVALUE key bytes condition version ttl mode`. The reply is described at `encodeLargeWrite`. */
function setValue(args: readonly Buffer[], context: CommandContext): Reply {
  const [name = EMPTY_BUFFER, bytes = EMPTY_BUFFER, givenType, expected, givenTtl, givenMode] = args
  const { draft, host } = context
  const key = keyOf(context, name)
  const [ttl, mode] = [integerOf(givenTtl), String(givenMode)]
  if (ttl < 0 || !['evictable', 'pinned', 'keep'].includes(mode)) syntaxError()
  // Like any native write, this one needs no right to read.
  const before = draft.get(key, 'write')
  const version = draft.versionOf(key, 'write')
  const condition: Condition = {
    version: integerOf(expected),
    type: conditionTypes.find((type) => type === String(givenType)) ?? syntaxError(),
  }
  if (!conditionHolds(condition, version))
    return [before === null ? largeWriteOutcomes.foundNoValue : largeWriteOutcomes.foundValue, version, null]
  const { expiresAt, pinned } =
    mode === 'keep' && before !== null
      ? before
      : {
          expiresAt: ttl === 0 ? 0 : deadlineAfter(host.now, ttl),
          pinned: mode === 'pinned',
        }
  // The head must be the last effect, because the client takes the answer's position as the entry's version.
  try {
    writeValue(context, key, draftEntry({ type: 'bytes', bytes }, expiresAt, pinned))
  } catch (error) {
    // The transaction of an `update` must not go on to give the old value the new time to live.
    throw error instanceof CommandError ? new TransactionAbort(error.failure) : error
  }
  const inherited = mode === 'keep' ? classAfterEdit(draft.storedClassOf(key)) : undefined
  draft.setClass(key, host.large?.entryClass ?? inherited)
  draft.events?.add('set', key)
  if (expiresAt !== 0 && expiresAt !== before?.expiresAt) draft.events?.add('expire', key)
  return [largeWriteOutcomes.written, version, null]
}

export const nativeValueCommands: KeyCommands = {
  getvalue: { keyAt: 0, arguments: [1, 2], isReadOnly: true, run: getValue },
  setvalue: { keyAt: 0, arguments: [6, 6], run: setValue },
}
