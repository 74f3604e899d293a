// The keys and values in the tree of a stream's consumer groups (docs/internals/collections.md, "Consumer groups"). A key is
// `group u48 | kind u8 | rest`, so the records of one group, and those of one kind in it, are neighbours.
import { idBytesOf, idIn, type StreamId } from '../stream.ts'
import { NO_BYTES, UNREADABLE_PAGE } from '../../formats/page.ts'

/** These numbers are persisted. */
export const kinds = {
  /** The name of a group, and its number. These records have the group number 0. */
  groupName: 0,
  /** The group's `DeliveryProgress`. */
  progress: 1,
  /** The name of a consumer, and its number. */
  consumerName: 2,
  /** The number of a consumer, and the `Consumer`. */
  consumer: 3,
  /** The number of a consumer followed by the id of one of its pending entries, without a value. */
  owned: 4,
  /** The id of a pending entry, and the `PendingEntry`. */
  pending: 5,
} as const

export const NUMBER_BYTES = 6
/** The offset of `rest` in a key. */
export const REST_AT: number = NUMBER_BYTES + 1
const TIME_BYTES = 6
const ID_BYTES = 16

export interface DeliveryProgress {
  readonly lastDeliveredId: StreamId
  /** The number of entries that were ever added up to `lastDeliveredId`, or null if that is unknown. */
  readonly entriesRead: bigint | null
}

export interface Consumer {
  readonly number: number
  readonly name: Buffer
  /** The log clock when the consumer was created, or last received or claimed an entry. */
  readonly seenAt: number
  /** Invariant: this many pending entries name the consumer, and each has its `owned` record. */
  readonly pendingCount: number
}

export interface PendingEntry {
  readonly id: StreamId
  /** The consumer's number. */
  readonly owner: number
  readonly deliveredAt: number
  readonly deliveries: bigint
}

export function recordKey(group: number, kind: number, rest: Buffer = NO_BYTES): Buffer {
  const key = Buffer.allocUnsafe(REST_AT + rest.length)
  key.writeUIntBE(group, 0, NUMBER_BYTES)
  key[NUMBER_BYTES] = kind
  key.set(rest, REST_AT)
  return key
}

export function encodeNumber(number: number): Buffer {
  const bytes = Buffer.allocUnsafe(NUMBER_BYTES)
  bytes.writeUIntBE(number, 0, NUMBER_BYTES)
  return bytes
}

export const decodeNumber = (bytes: Buffer, at = 0): number =>
  atLeast(at + NUMBER_BYTES, bytes).readUIntBE(at, NUMBER_BYTES)

/** Returns the id with which the key of a `pending` or `owned` record ends. */
export const idAtEndOf = (key: Buffer): StreamId => idIn(key.subarray(-ID_BYTES))

/** `lastDeliveredId | entriesRead i64`, with -1 for null. */
export function encodeDeliveryProgress({ lastDeliveredId, entriesRead }: DeliveryProgress): Buffer {
  const bytes = Buffer.concat([idBytesOf(lastDeliveredId)], ID_BYTES + 8)
  bytes.writeBigInt64BE(BigInt.asIntN(64, entriesRead ?? -1n), ID_BYTES)
  return bytes
}

export function decodeDeliveryProgress(value: Buffer | null): DeliveryProgress {
  const bytes = atLeast(ID_BYTES + 8, value)
  const entriesRead = bytes.readBigInt64BE(ID_BYTES)
  return {
    lastDeliveredId: idIn(bytes.subarray(0, ID_BYTES)),
    entriesRead: entriesRead === -1n ? null : entriesRead,
  }
}

const NAME_AT = TIME_BYTES + NUMBER_BYTES

/** `seenAt u48 | pendingCount u48 | name`. */
export const encodeConsumer = ({ seenAt, pendingCount, name }: Consumer): Buffer =>
  Buffer.concat([encodeNumber(seenAt), encodeNumber(pendingCount), name])

export function decodeConsumer(number: number, value: Buffer | null): Consumer {
  const bytes = atLeast(NAME_AT, value)
  const [seenAt, pendingCount] = [decodeNumber(bytes), decodeNumber(bytes, TIME_BYTES)]
  return { number, name: bytes.subarray(NAME_AT), seenAt, pendingCount }
}

const DELIVERIES_AT = NUMBER_BYTES + TIME_BYTES

/** `owner u48 | deliveredAt u48 | deliveries i64`. */
export function encodePending({ owner, deliveredAt, deliveries }: PendingEntry): Buffer {
  const bytes = Buffer.allocUnsafe(DELIVERIES_AT + 8)
  bytes.writeUIntBE(owner, 0, NUMBER_BYTES)
  bytes.writeUIntBE(deliveredAt, NUMBER_BYTES, TIME_BYTES)
  bytes.writeBigInt64BE(BigInt.asIntN(64, deliveries), DELIVERIES_AT)
  return bytes
}

export const decodeOwner = (value: Buffer): number => decodeNumber(value)

export function decodePending(id: StreamId, value: Buffer | null): PendingEntry {
  const bytes = atLeast(DELIVERIES_AT + 8, value)
  const [owner, deliveredAt] = [decodeOwner(bytes), decodeNumber(bytes, NUMBER_BYTES)]
  return { id, owner, deliveredAt, deliveries: bytes.readBigInt64BE(DELIVERIES_AT) }
}

/** A record that is missing or too short means that the collection is damaged. */
function atLeast(length: number, bytes: Buffer | null): Buffer {
  if (bytes === null || bytes.length < length) throw UNREADABLE_PAGE
  return bytes
}
