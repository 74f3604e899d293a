// Keeps a reply that is too large for a session in rows of the program's slot (docs/internals/programs.md, "Replies"). The rows are
// the pages of a collection without a head, so they move with the slot, and the collector frees them when their owner record's time is up.
import type { ProgramHost, ProgramOutcome } from '@quorate/redis-commands'
import {
  COLLECTION_ID_BYTES,
  compareBytes,
  decodeOwnerRecord,
  type Effect,
  encodeOwnerRecord,
  encodeProgramReply,
  ErrorReply,
  isPinnedDatabaseSlot,
  limits,
  ownerKey,
  pageKey,
  type ProgramResult,
  type StoredReplyRequest,
  type Value,
} from '@quorate/protocol'
import type { Random } from '@quorate/runtime'
import type { ProgramCaller } from '../../../base/requests.ts'
import { hasFlush, type KeyChange } from '../program-growth.ts'

/** 512 KiB. */
const PAGE_BYTES = 524_288
/** Page 0 is this mark and the number of further pages as a u32. The mark keeps a caller from reading the pages of a restore. */
const MARK = Buffer.from('\u00C1quorate reply', 'latin1')
/** If a page with this mark follows the reply, a leader may drop the reply early. */
const DROPPABLE_MARK = Buffer.from('\u00C1may drop', 'latin1')

/**
 * A reply's id begins with two zeros, so that its owner record precedes those of nearly all collections, and a search can end early. A
 * search may miss a reply that release 0.11.0 has stored, which then counts as entries.
 */
export const REPLY_ID_MAX: Uint8Array = new Uint8Array(COLLECTION_ID_BYTES).fill(0xff, 2)

export const newReplyId = (random: Random): Uint8Array =>
  REPLY_ID_MAX.map((max) => Math.floor((max + 1) * random.next()))

const replyGone = encodeProgramReply({
  type: 'failed',
  error: new ErrorReply('ERR the command was executed, but its reply is no longer stored'),
})

export const tooManyUnreadReplies: ProgramResult = {
  type: 'program',
  status: 'replied',
  reply: encodeProgramReply({
    type: 'failed',
    error: new ErrorReply(
      'OOM the shard keeps too many large replies for callers that have crashed or stalled: ' +
        'take less with one call, or try again when they expire, within ten minutes; nothing was done',
    ),
  }),
}

/** What a leader needs to know about the rows of a reply. */
export interface ReplyRows {
  readonly id: Uint8Array
  /** Their size as the shard counts it. */
  readonly bytes: number
  /** False if the reply may be the only copy of something. */
  readonly mayDrop: boolean
}

type ReplyHost = Pick<ProgramHost, 'now' | 'slot' | 'read'>

function put(slot: number, key: Uint8Array, bytes: Uint8Array): Effect {
  return {
    op: 'put',
    key,
    value: { type: 'bytes', bytes },
    expiresAt: 0,
    pinned: isPinnedDatabaseSlot(slot),
    entryClass: undefined,
  }
}

/**
 * Returns true if the program has deleted or overwritten something, as a pop or `GETSET count 0` does. Effects cannot tell a push from a
 * pop that is followed by a push, so every change of an existing collection counts.
 */
export const mayHaveTakenData = (changes: readonly KeyChange[]): boolean =>
  hasFlush(changes) ||
  changes.some((change) => change.before !== null && change.effect.op !== 'expire' && !raisesCounter(change))

const raisesCounter = ({ before, after }: KeyChange): boolean =>
  before?.value.type === 'integer' &&
  after?.value.type === 'integer' &&
  after.value.integer >= before.value.integer

/** Returns the number of pages that hold the reply, or null if the value is no reply's page 0. */
export function pageCountOf(value: Value | undefined): number | null {
  if (value?.type !== 'bytes' || value.bytes.length !== MARK.length + 4) return null
  const header = Buffer.from(value.bytes)
  return header.subarray(0, MARK.length).equals(MARK) ? header.readUInt32LE(MARK.length) : null
}

export const isDroppableMark = (value: Value): boolean =>
  value.type === 'bytes' && compareBytes(DROPPABLE_MARK, value.bytes) === 0

/** Returns the rows of a reply. Only a caller that may write `owner` can read or release them. They last as long as an idle session. */
export function replyRows(
  { now, slot }: Pick<ReplyHost, 'now' | 'slot'>,
  { id, mayDrop }: Pick<ReplyRows, 'id' | 'mayDrop'>,
  owner: Uint8Array,
  reply: Uint8Array,
): Effect[] {
  const pages = Math.ceil(reply.length / PAGE_BYTES)
  const header = Buffer.concat([MARK], MARK.length + 4)
  header.writeUInt32LE(pages, MARK.length)
  const record = encodeOwnerRecord({ key: owner, isDead: false, keepUntil: now + limits.sessionIdleMs })
  return [
    put(slot, ownerKey(slot, id), record),
    put(slot, pageKey(slot, id, 0), header),
    ...Array.from({ length: pages }, (_, at) =>
      put(slot, pageKey(slot, id, at + 1), reply.subarray(at * PAGE_BYTES, (at + 1) * PAGE_BYTES)),
    ),
    ...(mayDrop ? [put(slot, pageKey(slot, id, pages + 1), DROPPABLE_MARK)] : []),
  ]
}

function outcome(reply: Uint8Array, effects: readonly Effect[] = []): ProgramOutcome {
  return { reply, effects, removesFirst: true, work: 0 }
}

/** Runs the program that reads or releases a reply. */
export function runStoredReplyRequest(
  { action, id }: StoredReplyRequest,
  host: ReplyHost & Pick<ProgramHost, 'isReadOnly'>,
  caller: Pick<ProgramCaller, 'may'>,
): ProgramOutcome {
  const { now, slot } = host
  const bytesAt = (key: Uint8Array): Uint8Array | null => {
    const value = host.read(key)?.value
    return value?.type === 'bytes' ? value.bytes : null
  }
  const record = bytesAt(ownerKey(slot, id))
  const owner = record === null ? null : decodeOwnerRecord(record)
  const length = pageCountOf(host.read(pageKey(slot, id, 0))?.value)
  if (
    length === null ||
    owner === null ||
    owner.isDead ||
    owner.keepUntil <= now ||
    !caller.may('write', owner.key)
  )
    return outcome(replyGone)
  if (action === 'release') {
    // With a time of 0, the next leader would take the rows for those of a collection.
    const released = put(slot, ownerKey(slot, id), encodeOwnerRecord({ ...owner, keepUntil: now }))
    return outcome(new Uint8Array(0), host.isReadOnly ? [] : [released])
  }
  const pages = Array.from({ length }, (_, at) => bytesAt(pageKey(slot, id, at + 1)))
  return outcome(pages.every((page) => page !== null) ? Buffer.concat(pages) : replyGone)
}
