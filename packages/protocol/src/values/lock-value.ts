// The value stored at a lock's key (docs/internals/locks.md).
import assert from 'node:assert/strict'
import { hasAt } from '../bytes/starts-with.ts'
import { decodeUtf8, isIdentity, utf8 } from '../bytes/text.ts'
import { limits } from '../limits.ts'

/** Describes a single acquisition of a lock by a client. */
export interface LockAcquisitionInfo {
  /** 32 random hex digits chosen by the client. The leader uses them to recognise a retried request. */
  readonly id: string
  /** The time from the last renewal until the leader revokes the lock, in ms. */
  readonly ttl: number
  /** A human-readable name of the lock's holder. */
  readonly holder: string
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

/** Returns the length of `encodeLockValue(claim)`. */
export const lockValueBytes = ({ holder }: LockAcquisitionInfo): number =>
  HOLDER_AT + Buffer.byteLength(holder)

export function encodeLockValue(claim: LockAcquisitionInfo): Uint8Array {
  const bytes = Buffer.allocUnsafe(lockValueBytes(claim))
  bytes.set(BEFORE_ID)
  assert(bytes.write(claim.id, BEFORE_ID.length) === 32, 'a lock id has 32 digits')
  bytes.set(BEFORE_TTL, ID_END)
  bytes.writeUInt32BE(claim.ttl, TTL_AT)
  bytes.set(BEFORE_HOLDER, TTL_AT + 4)
  bytes[HOLDER_AT - 1] = bytes.write(claim.holder, HOLDER_AT)
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
}

/** Returns true if the bytes have the fixed form of a lock's value. It does not validate the fields. */
export const hasLockForm = (bytes: Uint8Array): boolean =>
  bytes.length === HOLDER_AT + (bytes[HOLDER_AT - 1] ?? 0) &&
  hasAt(bytes, 0, BEFORE_ID) &&
  hasAt(bytes, ID_END, BEFORE_TTL) &&
  hasAt(bytes, TTL_AT + 4, BEFORE_HOLDER)

/** Returns the acquisition stored in a lock's value, or null if the bytes are not a lock value. */
export function decodeLockValue(bytes: Uint8Array): LockAcquisitionInfo | null {
  if (!hasLockForm(bytes)) return null
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const id = buffer.toString('latin1', BEFORE_ID.length, ID_END)
  const ttl = buffer.readUInt32BE(TTL_AT)
  const holder = decodeUtf8(bytes.subarray(HOLDER_AT))
  return isIdentity(id) && isLockTtl(ttl) && holder !== null ? { id, ttl, holder } : null
}

/** Returns true if a value that the client has already decoded is a lock value. */
export const isDecodedLock = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  'quorateLock' in value &&
  Object.keys(value).join() === 'quorateLock,ttl,holder'
