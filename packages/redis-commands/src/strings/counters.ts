// Counter commands. They count with 64 bits, as Redis does. An integer beyond 2^53 is stored as a string of digits, so that Quorate's
// client never reads it as a rounded number (docs/guide/values.md, "Large counters").
import type { Reply, Value } from '@quorate/protocol'
import { EMPTY_BUFFER, parseInt64 } from '../arguments.ts'
import { type CommandContext, type KeyCommand, type KeyCommands, keyOf } from '../command.ts'
import { type DraftEntry, draftEntry } from '../draft.ts'
import { CommandError } from '../errors.ts'
import { parseInteger, storedValueOf } from '../values.ts'
import { stringOf } from './access.ts'
import { formatDecimal, parseDecimal, addIntegers } from '../arithmetic.ts'
import { isUnderLockPrefix } from '../lock-prefixes.ts'

const ZERO: Value = { type: 'integer', integer: 0 }
const DIGITS_PER_WORK = 16
const INT64_MIN = -(2n ** 63n)

/** A number is always a safe integer. Small counters never need a BigInt, which is slower. */
type Integer = number | bigint

const exactIntegerOf = (text: Buffer = EMPTY_BUFFER): Integer => parseInteger(text) ?? parseInt64(text)

function negated(step: Integer): Integer {
  if (step === INT64_MIN) throw new CommandError('ERR decrement would overflow')
  return -step
}

/**
 * Returns the entry for an incremented value. A key that one program creates with NX and then increments is a rate limiter's counter, so
 * it is not treated as a lock.
 */
function counterEntry(
  context: CommandContext,
  key: Buffer,
  before: DraftEntry | null,
  value: Value,
): DraftEntry {
  const staysPinned = before !== null && before.pinned && before.isNewLock !== true
  const pinned = staysPinned || isUnderLockPrefix(key, context.settings)
  return draftEntry(value, before?.expiresAt ?? 0, pinned)
}

const counterCommand = (count: 1 | 2, stepOf: (args: readonly Buffer[]) => Integer): KeyCommand => ({
  keyAt: 0,
  arguments: [count, count],
  run: (args, context) => {
    const step = stepOf(args)
    const key = keyOf(context, args[0] ?? EMPTY_BUFFER)
    const entry = context.draft.get(key, 'write')
    const value = entry?.value ?? ZERO
    // As with a native `incr`, the right to write reveals an integer, but no other value.
    if (value.type !== 'integer') context.draft.get(key, 'read')
    const before = value.type === 'integer' ? value.integer : exactIntegerOf(stringOf(context, key, value))
    const integer = addIntegers(before, step)
    const after: Value =
      typeof integer === 'number' ? { type: 'integer', integer } : storedValueOf(Buffer.from(String(integer)))
    context.draft.put(key, counterEntry(context, key, entry, after), true)
    context.draft.events?.add('incrby', key)
    return integer
  },
})

function incrbyfloat(
  [name = EMPTY_BUFFER, by = EMPTY_BUFFER]: readonly Buffer[],
  context: CommandContext,
): Reply {
  const key = keyOf(context, name)
  const entry = context.draft.get(key)
  const before = stringOf(context, key, entry?.value ?? ZERO)
  context.budget.charge((before.length + by.length) / DIGITS_PER_WORK)
  const text = Buffer.from(formatDecimal(parseDecimal(before) + parseDecimal(by)))
  context.budget.charge(text.length / DIGITS_PER_WORK)
  context.draft.put(key, counterEntry(context, key, entry, storedValueOf(text)))
  context.draft.events?.add('incrbyfloat', key)
  return text
}

export const counterCommands: KeyCommands = {
  incr: counterCommand(1, () => 1),
  decr: counterCommand(1, () => -1),
  incrby: counterCommand(2, ([, by]) => exactIntegerOf(by)),
  decrby: counterCommand(2, ([, by]) => negated(exactIntegerOf(by))),
  incrbyfloat: { keyAt: 0, arguments: [2, 2], run: incrbyfloat },
}
