// RENAME, RENAMENX and COPY. The target gets the source's value and deadline, and becomes a lock only under a lock prefix.
import { type CommandSettings, OK, pageBytesAt, type Reply } from '@quorate/protocol'
import { EMPTY_BUFFER, parseOptions } from '../arguments.ts'
import { copyCollection, discardPages, transferPages } from '../collections/whole-key.ts'
import { type CommandContext, type KeyCommands, keyOf } from '../command.ts'
import { parseDatabase, storedKey } from '../databases.ts'
import { type DraftEntry, plainValueOf } from '../draft-entry.ts'
import { CommandError } from '../errors.ts'
import { isString } from '../strings/access.ts'
import { largeHeadOf, transferLargeValue, wholeValueOf, writeValue } from '../strings/large-value.ts'
import { isUnderLockPrefix } from '../lock-prefixes.ts'

/** The value is a new object, so that the draft sees a write also if the value returns to the key that it came from. */
const copyOf = ({ value, expiresAt }: DraftEntry): DraftEntry => ({
  value: { ...plainValueOf(value) },
  expiresAt,
  pinned: false,
})

function copyValue(context: CommandContext, source: Buffer, target: Buffer, entry: DraftEntry): void {
  const { draft, host } = context
  if (isString(entry.value))
    return writeValue(
      context,
      target,
      copyOf({ ...entry, value: wholeValueOf(context, source, entry.value) }),
    )
  copyCollection(context, source, target)
  if (entry.expiresAt > 0) draft.expire(target, entry.expiresAt - host.now)
}

function move(context: CommandContext, source: Buffer, target: Buffer, entry: DraftEntry): void {
  const pinned = context.draft.isInPinnedDatabase(target) || isUnderLockPrefix(target, context.settings)
  // Pages must be pinned like their head.
  if (entry.pinned !== pinned && pageBytesOf(entry) > 0) return copyValue(context, source, target, entry)
  const head = largeHeadOf(entry.value)
  if (head !== null) transferLargeValue(context, source, target, head)
  else if (!isString(entry.value)) transferPages(context, source, target)
  context.draft.put(target, { ...copyOf(entry), pinned })
}

function pageBytesOf({ value }: DraftEntry): number {
  const plain = plainValueOf(value)
  return plain.type === 'bytes' ? pageBytesAt(plain.bytes) : 0
}

/** Redis deletes the target before it writes it, so even a target that exists is `new`. */
function discardTarget(context: CommandContext, target: Buffer): void {
  const { draft } = context
  discardPages(context, target)
  if (draft.events?.wants('new') === true && draft.get(target, 'write') !== null)
    draft.events.add('new', target)
}

function rename(
  [from = EMPTY_BUFFER, to = EMPTY_BUFFER]: readonly Buffer[],
  context: CommandContext,
  keepsTarget: boolean,
): Reply {
  const { draft } = context
  const [source, target] = [keyOf(context, from), keyOf(context, to)]
  const entry = draft.get(source)
  if (entry === null) throw new CommandError('ERR no such key')
  if (keepsTarget && draft.get(target) !== null) return 0
  if (!source.equals(target)) {
    discardTarget(context, target)
    move(context, source, target, entry)
    draft.setClass(target, draft.classOf(source))
    draft.delete(source)
    draft.events?.add('rename_from', source)
    draft.events?.add('rename_to', target)
  }
  return keepsTarget ? 1 : OK
}

/**
 * Returns the stored keys of a COPY, whose target may be in another database than the `selected` one.
 * @throws CommandError
 */
export function parseCopy(
  [from = EMPTY_BUFFER, to = EMPTY_BUFFER, ...rest]: readonly Buffer[],
  selected: number,
  settings: CommandSettings,
): { source: Buffer; target: Buffer; replaces: boolean } {
  const options = parseOptions(rest, { REPLACE: 'flag', DB: 'value' } as const)
  const database = options.get('DB')
  return {
    source: storedKey(selected, from),
    target: storedKey(Buffer.isBuffer(database) ? parseDatabase(database, settings) : selected, to),
    replaces: options.has('REPLACE'),
  }
}

function copy(args: readonly Buffer[], context: CommandContext): Reply {
  const { draft } = context
  const { source, target, replaces } = parseCopy(args, context.database, context.settings)
  draft.checkKey(target)
  if (source.equals(target)) throw new CommandError('ERR source and destination objects are the same')
  const entry = draft.get(source)
  if (entry === null || (!replaces && draft.get(target) !== null)) return 0
  discardTarget(context, target)
  copyValue(context, source, target, entry)
  draft.events?.add('copy_to', target)
  return 1
}

export const copyCommands: KeyCommands = {
  rename: { keys: 'first two', arguments: [2, 2], run: (args, context) => rename(args, context, false) },
  renamenx: { keys: 'first two', arguments: [2, 2], run: (args, context) => rename(args, context, true) },
  copy: { keys: 'first two', arguments: [2, Infinity], run: copy },
}
