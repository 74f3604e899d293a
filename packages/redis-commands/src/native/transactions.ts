// The commands with which a native transaction reads and commits if it uses collections (docs/internals/transactions.md).
// `transaction-commands.ts` of the package `protocol` describes their arguments and replies.
import {
  bufferOf,
  COLLECTION_HEADER_BYTES,
  conditionHolds,
  conflictReply,
  deadlineAfter,
  deadlineSummaryAt,
  decodeChanges,
  type EntryClass,
  findsExpired,
  isPlaceholder,
  type Reply,
  settingsAfterSet,
  type TransactionChange,
  type Value,
  withoutWindow,
  OK,
} from '@quorate/protocol'
import { EMPTY_BUFFER, integerOf, syntaxError } from '../arguments.ts'
import { RedisHash } from '../collections/hash.ts'
import { withHost } from '../collections/host.ts'
import { discardPages } from '../collections/whole-key.ts'
import { type CommandContext, type KeyCommands, keyOf } from '../command.ts'
import { type DraftEntry, draftEntry } from '../draft.ts'
import { TransactionAbort } from '../errors.ts'
import { HeadValue } from '../formats/head.ts'
import { deleteKey } from '../key-removal.ts'

/** An entry as a change finds it. */
interface SeenEntry extends DraftEntry {
  readonly version: number
  readonly entryClass: EntryClass | undefined
  readonly isPlaceholder: boolean
}

/**
 * A field expires without a new version of its hash. Fields of one version can only expire, so their number tells whether a read would
 * still show the same.
 */
function liveFieldsOf(context: CommandContext, name: Buffer): number {
  const value = context.draft.get(keyOf(context, name))?.value
  if (value?.type !== 'bytes' || deadlineSummaryAt(value.bytes) === null) return 0
  return withHost(context, (host) => RedisHash.open(host, name).length)
}

function getEntry([name = EMPTY_BUFFER]: readonly Buffer[], context: CommandContext): Reply {
  const { draft, host } = context
  const key = keyOf(context, name)
  const version = draft.versionOf(key)
  const entry = draft.getInternal(key)
  if (entry === null) return [0, 0, host.now, 0, null]
  return [version, entry.expiresAt, host.now, liveFieldsOf(context, name), withoutMembers(entry.value)]
}

function withoutMembers(value: Value): Reply {
  if (value.type === 'integer') return value.integer
  const bytes = bufferOf(value.bytes)
  return HeadValue.wrap(value) instanceof HeadValue ? bytes.subarray(0, COLLECTION_HEADER_BYTES) : bytes
}

function checkFields([name = EMPTY_BUFFER, expected]: readonly Buffer[], context: CommandContext): Reply {
  if (liveFieldsOf(context, name) !== integerOf(expected)) throw new TransactionAbort(conflictReply)
  return OK
}

/** Checks all conditions, and then makes all changes. It must come before the program's other writes, which have no version. */
function transact(
  [first = EMPTY_BUFFER, encoded = EMPTY_BUFFER]: readonly Buffer[],
  context: CommandContext,
): Reply {
  const found = decodeChanges(first, encoded).map((change) => {
    const key = keyOf(context, bufferOf(change.key))
    return { change, key, seen: entrySeenBy(change, key, context) }
  })
  if (found.some(({ change, seen }) => !conditionHolds(change.condition, seen?.version ?? 0)))
    throw new TransactionAbort(conflictReply)
  for (const { change, key, seen } of found) makeChange(change, key, seen, context)
  return OK
}

function entrySeenBy(
  change: TransactionChange,
  key: Buffer,
  { draft, host }: CommandContext,
): SeenEntry | null {
  const version = draft.versionOf(key, change.op === 'check' ? 'read' : 'write')
  const stored = draft.getInternal(key)
  if (stored === null) return null
  const { value } = stored
  const entryClass = draft.storedClassOf(key)
  const entry = {
    ...stored,
    version,
    entryClass,
    isPlaceholder: value.type === 'bytes' && isPlaceholder(value.bytes),
  }
  if (change.asRead === true) return entry.isPlaceholder ? null : withoutWindow(entry, host.now)
  if (entryClass !== 'loaded') return entry
  return withoutWindow(entry, host.now) ?? (findsExpired(change) ? entry : null)
}

function makeChange(
  change: TransactionChange,
  key: Buffer,
  seen: SeenEntry | null,
  context: CommandContext,
): void {
  const { draft, host } = context
  if (change.op === 'check') return
  // A transaction's function makes no such changes.
  if (change.op === 'persist' || (change.op === 'del' && change.ifLoaded === true)) return syntaxError()
  if (change.op === 'del') {
    if (seen === null) return
    discardPages(context, key)
    return void deleteKey(draft, key)
  }
  const expiresAt = change.ttl === 0 ? 0 : deadlineAfter(host.now, change.ttl)
  if (change.op === 'touch') {
    if (seen === null || seen.expiresAt === expiresAt) return
    draft.put(key, draftEntry(seen.value, expiresAt, seen.pinned))
    // The value is a new one if it has lost its stale window.
    if (seen.entryClass === 'loaded') draft.setClass(key, seen.entryClass)
    return draft.events?.add('expire', key)
  }
  const own = { expiresAt, pinned: change.evict === false, entryClass: change.entryClass }
  const settings = seen === null ? own : settingsAfterSet(change, own, seen)
  discardPages(context, key)
  draft.put(key, draftEntry(change.value, settings.expiresAt, settings.pinned))
  draft.setClass(key, settings.entryClass)
  draft.events?.add('set', key)
  if (settings.expiresAt !== 0 && settings.expiresAt !== seen?.expiresAt) draft.events?.add('expire', key)
}

export const nativeTransactionCommands: KeyCommands = {
  getentry: { keyAt: 0, arguments: [1, 1], isReadOnly: true, run: getEntry },
  checkfields: { keyAt: 0, arguments: [2, 2], run: checkFields },
  transact: { keyAt: 0, arguments: [2, 2], run: transact },
}
