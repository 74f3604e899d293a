// Keeps a reply that is too large for a session in rows of the program's slot (docs/internals/programs.md, "Replies"). The rows are
// the pages of a collection without a head, so they move with the slot, and the collector frees them when their owner record's time is up.
import {
  encodeProgramReply,
  ErrorReply,
  type ProgramHost,
  type ProgramOutcome,
} from '@quorate/redis-commands'
import {
  decodeOwnerRecord,
  type Effect,
  encodeOwnerRecord,
  isPinnedDatabaseSlot,
  limits,
  ownerKey,
  pageKey,
  type StoredReplyRequest,
} from '@quorate/protocol'
import type { ProgramCaller } from '../../../base/requests.ts'

/** 512 KiB. */
const PAGE_BYTES = 524_288
/** Page 0 is this mark and the number of further pages as a u32. The mark keeps a caller from reading the pages of a restore. */
const MARK = Buffer.from('\u00C1quorate reply', 'latin1')

const replyGone = encodeProgramReply({
  type: 'failed',
  error: new ErrorReply('ERR the command was executed, but its reply is no longer stored'),
})

type ReplyHost = Pick<ProgramHost, 'now' | 'slot' | 'read'>

function put(slot: number, key: Uint8Array, bytes: Uint8Array): Effect {
  return { op: 'put', key, value: { type: 'bytes', bytes }, expiresAt: 0, pinned: isPinnedDatabaseSlot(slot) }
}

/** Returns the rows of a reply. Only a caller that may write `owner` can read or release them. They last as long as an idle session. */
export function replyRows(
  { now, slot }: Pick<ReplyHost, 'now' | 'slot'>,
  id: Uint8Array,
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
  const { slot } = host
  const bytesAt = (key: Uint8Array): Buffer | null => {
    const value = host.read(key)?.value
    return value?.type === 'bytes'
      ? Buffer.from(value.bytes.buffer, value.bytes.byteOffset, value.bytes.length)
      : null
  }
  const [record, header] = [bytesAt(ownerKey(slot, id)), bytesAt(pageKey(slot, id, 0))]
  const owner = record === null ? null : decodeOwnerRecord(record)
  const isReply = header?.length === MARK.length + 4 && header.subarray(0, MARK.length).equals(MARK)
  if (!isReply || owner === null || owner.isDead || owner.keepUntil === 0 || !caller.may('write', owner.key))
    return outcome(replyGone)
  if (action === 'release') {
    const released = put(slot, ownerKey(slot, id), encodeOwnerRecord({ ...owner, keepUntil: 0 }))
    return outcome(new Uint8Array(0), host.isReadOnly ? [] : [released])
  }
  const pages = Array.from({ length: header.readUInt32LE(MARK.length) }, (_, at) =>
    bytesAt(pageKey(slot, id, at + 1)),
  )
  return outcome(pages.every((page) => page !== null) ? Buffer.concat(pages) : replyGone)
}
