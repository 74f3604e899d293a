// Counter commands.
import type { Value } from '@quorate/protocol'
import { EMPTY_BUFFER, integerOf } from '../arguments.ts'
import { type CommandContext, type KeyCommand, type KeyCommands, keyOf } from '../command.ts'
import { type DraftEntry, draftEntry } from '../draft.ts'
import { CommandError, overflow } from '../errors.ts'
import type { Reply } from '../reply.ts'
import { storedValueOf } from '../values.ts'
import { stringOf } from './access.ts'
import { formatDecimal, parseDecimal } from './decimal.ts'
import { isUnderLockPrefix } from './locks.ts'

const ZERO: Value = { type: 'integer', integer: 0 }
const DIGITS_PER_WORK = 16

/**
 * Writes an incremented value. A key that one program creates with NX and then increments is a rate limiter's counter, so it is not
 * treated as a lock.
 */
function writeCounter(context: CommandContext, key: Buffer, before: DraftEntry | null, value: Value): void {
  const staysPinned = before !== null && before.pinned && before.isNewLock !== true
  const pinned = staysPinned || isUnderLockPrefix(key, context.settings)
  context.draft.put(key, draftEntry(value, before?.expiresAt ?? 0, pinned))
}

const counterCommand = (count: 1 | 2, stepOf: (args: readonly Buffer[]) => number): KeyCommand => ({
  keyAt: 0,
  arguments: [count, count],
  run: (args, context) => {
    const step = stepOf(args)
    const key = keyOf(context, args[0] ?? EMPTY_BUFFER)
    const entry = context.draft.get(key)
    const value = entry?.value ?? ZERO
    // A native client may have written a string of digits.
    const integer =
      (value.type === 'integer' ? value.integer : integerOf(stringOf(context, key, value))) + step
    if (!Number.isSafeInteger(integer)) throw new CommandError(overflow)
    writeCounter(context, key, entry, { type: 'integer', integer })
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
  writeCounter(context, key, entry, storedValueOf(text))
  return text
}

export const counterCommands: KeyCommands = {
  incr: counterCommand(1, () => 1),
  decr: counterCommand(1, () => -1),
  incrby: counterCommand(2, ([, by]) => integerOf(by)),
  decrby: counterCommand(2, ([, by]) => -integerOf(by)),
  incrbyfloat: { keyAt: 0, arguments: [2, 2], run: incrbyfloat },
}
