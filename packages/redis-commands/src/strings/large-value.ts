// Reads and writes values of any size. One that exceeds a row is a head with pages (docs/internals/collections.md, "Large values").
//
// Only a large program creates a large value. A command of an ordinary one reads or writes at most 3 MiB of an existing one, not counting
// the rest of the pages that it touches. `STRLEN` reads only the head. `GETRANGE`, `GETBIT`, `BITFIELD_RO`, `BITCOUNT` and `BITPOS` read
// only the pages of their range, unless a native client has stored something other than a string or bytes.
import {
  bufferOf,
  compareBytes,
  decodeLargeValueHead,
  encodeLargeValueHead,
  type LargeValueHead,
  limits,
  ownerKey,
  pageKey,
  programLimits,
  STORED_VALUE_BYTES_MAX,
  type Value,
} from '@quorate/protocol'
import { CollectionHost } from '../collections/host.ts'
import { entryBytes, isOwner, ownerRecordOf, unusedId } from '../collections/owner.ts'
import type { CommandContext } from '../command.ts'
import { type DraftEntry, draftEntry } from '../draft.ts'
import { CommandError, TooLarge, valueTooLarge } from '../errors.ts'
import { limitError } from '../limit-errors.ts'
import { headerBytesOf, plainStringOf } from '../values.ts'
import { EditedValue } from '../formats/edited-value.ts'
import { isUnderLockPrefix } from '../lock-prefixes.ts'
import { damaged, isPlausible, PAGE_MARK, pageCountOf, PAGES_MAX, ValuePages } from './value-pages.ts'

/** An ordinary program reads or rewrites at most this much of a large value, because it runs on the node's main thread. */
const ORDINARY_BYTES_MAX = programLimits.replyBytes
const BYTES_PER_WORK = 1_024

const needsLargeProgram = (): TooLarge =>
  new TooLarge(
    limitError('value_bytes', 'ERR the value is too large for an ordinary program; nothing was done'),
  )

export const largeHeadOf = (value: Value): LargeValueHead | null =>
  value.type === 'integer' || value instanceof EditedValue ? null : decodeLargeValueHead(value.bytes)

export function chargeBytes({ host, budget }: CommandContext, bytes: number): void {
  if (!host.large && bytes > ORDINARY_BYTES_MAX) throw needsLargeProgram()
  budget.charge(bytes / BYTES_PER_WORK)
}

/** Returns the bytes `[from, to)` of a large value. It reads only the pages that hold them, and asks for all of them before it fails. */
export function readLargeRange(
  context: CommandContext,
  key: Buffer,
  head: LargeValueHead,
  from: number,
  to: number,
): Buffer {
  if (!isPlausible(head)) throw damaged()
  chargeBytes(context, to - from)
  return new ValuePages(context, key, head).read(from, to)
}

/** Given the value of the key's entry, returns the whole value if that is a large value's head, and otherwise its argument. */
export function wholeValueOf(context: CommandContext, key: Buffer, value: Value): Value {
  const head = largeHeadOf(value)
  return head === null ? value : { type: 'bytes', bytes: readLargeRange(context, key, head, 0, head.length) }
}

/**
 * Works like `draft.put`, but takes up to `STORED_VALUE_BYTES_MAX`. It writes the head after the pages. A large value that replaces another
 * takes over its id and rewrites only the pages that differ, so that a loop leaves no garbage.
 * @throws TooLarge, or CommandError if the value exceeds `value_bytes` or `collection_bytes`.
 */
export function writeValue(
  context: CommandContext,
  key: Buffer,
  given: DraftEntry,
  pageBytesMax: number = Infinity,
): void {
  const { draft } = context
  const entry = isUnderLockPrefix(key, context.settings)
    ? draftEntry(given.value, given.expiresAt, true)
    : given
  const { value } = entry
  const { rowBytes = limits.valueBytes } = context.host
  if (value.type === 'integer' || value.bytes.length <= rowBytes) return draft.put(key, entry)
  const { length } = value.bytes
  if (length > STORED_VALUE_BYTES_MAX) throw new CommandError(valueTooLarge)
  const pinned = entry.pinned || draft.isInPinnedDatabase(key)
  if (!pinned) checkEvictableSize(length, context.host.collectionBytesMax)
  const host = new CollectionHost(context)
  const replaced = replacedHead(host, key)
  if (replaced === null && !context.host.large) throw needsLargeProgram()
  chargeBytes(context, length)

  const id = replaced?.id ?? unusedId(host)
  const pageLength = Math.max(
    Math.min(rowBytes, pageBytesMax) - PAGE_MARK.length,
    Math.ceil(length / PAGES_MAX),
  )
  const count = pageCountOf({ length, pageLength })
  let pageBytes = 0
  putIfChanged(context, ownerKey(host.slot, id), bufferOf(ownerRecordOf(key)), pinned)
  for (let number = 0; number < count; number += 1) {
    const page = Buffer.concat([
      PAGE_MARK,
      value.bytes.subarray(number * pageLength, (number + 1) * pageLength),
    ])
    const row = pageKey(host.slot, id, number)
    pageBytes += entryBytes(row, page)
    if (replaced === null) draft.setInternal(bufferOf(row), internalEntry(page, pinned))
    else putIfChanged(context, row, page, pinned)
  }
  const countBefore = replaced === null ? 0 : pageCountOf(replaced)
  for (let number = count; number < countBefore; number += 1)
    draft.setInternal(bufferOf(pageKey(host.slot, id, number)), null)
  const textAt = plainStringOf(value) === null ? 0 : headerBytesOf(value.bytes)
  const bytes = encodeLargeValueHead({ id, length, pageBytes, pageLength, textAt })
  draft.put(key, draftEntry({ type: 'bytes', bytes }, entry.expiresAt, pinned))
}

/** Hands the pages of an evictable large value, or of one in a pinned database, to the head at another key. */
export function transferLargeValue(
  context: CommandContext,
  source: Buffer,
  target: Buffer,
  { id }: LargeValueHead,
): void {
  const host = new CollectionHost(context)
  if (!isOwner(host, source, id)) throw damaged()
  host.writeInternal(target, ownerKey(host.slot, id), ownerRecordOf(target))
}

/** Returns the head of the key's large value if the key owns its pages. */
function replacedHead(host: CollectionHost, key: Buffer): LargeValueHead | null {
  const value = host.replacedValue(key)
  const head = value === null ? null : largeHeadOf(value)
  return head !== null && isPlausible(head) && isOwner(host, key, head.id) ? head : null
}

const internalEntry = (bytes: Buffer, pinned: boolean): DraftEntry =>
  draftEntry({ type: 'bytes', bytes }, 0, pinned)

function putIfChanged({ draft }: CommandContext, key: Uint8Array, bytes: Buffer, pinned: boolean): void {
  const row = bufferOf(key)
  const before = draft.getInternal(row)
  if (
    before?.pinned !== pinned ||
    before.value.type !== 'bytes' ||
    compareBytes(bytes, before.value.bytes) !== 0
  )
    draft.setInternal(row, internalEntry(bytes, pinned))
}

export function checkEvictableSize(bytes: number, bytesMax: number): void {
  if (bytes > bytesMax)
    throw new CommandError(
      limitError(
        'collection_bytes',
        `OOM a value may take at most ${Math.floor(bytesMax)} bytes, half of its shard's size limit, and this one has ${bytes}: raise --max-bytes`,
      ),
    )
}
