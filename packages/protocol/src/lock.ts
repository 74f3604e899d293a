// What clients and leaders say to each other about locks, and the value of a lock's entry (docs/internals/locks.md).
import { isIdentity, decodeUtf8, utf8 } from './bytes/text.ts'
import type { GroupId } from './identity.ts'
import { limits } from './limits.ts'
import { startsWith } from './scan-codec.ts'
import type { CodeWithReason } from './overload.ts'

/** One program's wish to hold one lock once. */
export interface LockAcquisitionInfo {
  /** 32 hex digits that the client has drawn. A leader recognises a repeated question by them. */
  readonly id: string
  /** Milliseconds from the last renewal until the leader takes the lock away. */
  readonly ttl: number
  /** For people: who holds the lock. */
  readonly holder: string
}

export type LockRequestBody =
  /** `place` is the place in the queue that a leader has named before; 0 if none has. Repeating an `acquire` does no harm. */
  | ({ readonly type: 'acquire'; readonly place: number; readonly waits: boolean } & LockAcquisitionInfo)
  | { readonly type: 'renew'; readonly token: number }
  /** Gives the lock back, or leaves the queue. */
  | { readonly type: 'release'; readonly id: string }

/** `number` grows over all connections of a client, so that a leader can tell which of two questions is newer. */
export type LockRequest = LockRequestBody & {
  readonly number: number
  readonly group: GroupId
  readonly key: Uint8Array
}

export type LockOutcome =
  /** The claim holds the lock, which is renewed as of the sending of this question. */
  | { readonly type: 'held'; readonly token: number }
  /** The claim waits. This is the only outcome after which the same question gets another one. */
  | { readonly type: 'queued'; readonly place: number }
  /** Ask again now: the claim may have got the lock. */
  | { readonly type: 'turn' }
  /** The claim neither holds nor waits: it was released, it has lost the lock, or it did not want to wait. */
  | { readonly type: 'ended' }
  /** Ask again, later or elsewhere. */
  | ({ readonly type: 'refused'; readonly leader: string | null } & CodeWithReason)
  /** Asking again would not help. */
  | ({ readonly type: 'failed'; readonly message: string } & CodeWithReason)

export type LockAnswer = LockOutcome & { readonly number: number }

/** Only for a node that told `FEATURE_LOCKS`. A frame without questions asks for a sign of life: a frame without answers. */
export interface LockRequestsFrame {
  readonly type: 'locks'
  readonly requests: readonly LockRequest[]
}

export interface LockAnswersFrame {
  readonly type: 'locks'
  readonly answers: readonly LockAnswer[]
}

// A lock's value is the MessagePack of `{ quorateLock: id, ttl, holder }` in one fixed form, so that a read shows who holds the lock.
const BEFORE_ID = Uint8Array.of(0x83, 0xab, ...utf8('quorateLock'), 0xd9, 32)
const BEFORE_TTL = Uint8Array.of(0xa3, ...utf8('ttl'), 0xce)
const BEFORE_HOLDER = Uint8Array.of(0xa6, ...utf8('holder'), 0xd9)
const ID_END = BEFORE_ID.length + 32
const TTL_AT = ID_END + BEFORE_TTL.length
const HOLDER_AT = TTL_AT + 4 + BEFORE_HOLDER.length + 1

export const isLockTtl = (ttl: number): boolean =>
  Number.isInteger(ttl) && ttl >= limits.lockTtlMsMin && ttl <= limits.lockTtlMsMax

export function encodeLockValue({ id, ttl, holder }: LockAcquisitionInfo): Uint8Array {
  const name = utf8(holder)
  const ttlBytes = [ttl >>> 24, ttl >>> 16, ttl >>> 8, ttl]
  return Uint8Array.of(
    ...BEFORE_ID,
    ...utf8(id),
    ...BEFORE_TTL,
    ...ttlBytes,
    ...BEFORE_HOLDER,
    name.length,
    ...name,
  )
}

/** Returns the claim that holds the lock with this value; null if the value is not a lock's. */
export function decodeLockValue(bytes: Uint8Array): LockAcquisitionInfo | null {
  if (bytes[0] !== BEFORE_ID[0] || bytes.length !== HOLDER_AT + (bytes[HOLDER_AT - 1] ?? 0)) return null
  const isWellFormed =
    startsWith(bytes, BEFORE_ID) &&
    startsWith(bytes.subarray(ID_END), BEFORE_TTL) &&
    startsWith(bytes.subarray(TTL_AT + 4), BEFORE_HOLDER)
  if (!isWellFormed) return null
  const id = decodeUtf8(bytes.subarray(BEFORE_ID.length, ID_END))
  const ttl = new DataView(bytes.buffer, bytes.byteOffset).getUint32(TTL_AT)
  const holder = decodeUtf8(bytes.subarray(HOLDER_AT))
  return isIdentity(id) && isLockTtl(ttl) && holder !== null ? { id, ttl, holder } : null
}

/** Returns true for the value of a lock as a client has decoded it. */
export const isDecodedLock = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  'quorateLock' in value &&
  Object.keys(value).join() === 'quorateLock,ttl,holder'
