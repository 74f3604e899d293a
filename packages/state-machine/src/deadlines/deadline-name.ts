/**
 * Encodes a deadline and a key name as a single string that sorts in (deadline, key) order. The first eight characters hold the deadline as
 * big-endian bytes, and the name follows. The string's bytes are the key of a row of kind `deadline`.
 */
import { limits, slotAt } from '@quorate/protocol'
import { BadStateError } from '../rows/bad-state-error.ts'
import { keyName, keyFromName } from '../entries/key-name.ts'

export const DEADLINE_BYTES = 8
export const TWO_TO_32 = 0x1_0000_0000

export function deadlineSortKey(deadline: number, name: string): string {
  const high = Math.floor(deadline / TWO_TO_32)
  const low = deadline >>> 0
  return (
    String.fromCharCode(
      high >>> 24,
      (high >>> 16) & 0xff,
      (high >>> 8) & 0xff,
      high & 0xff,
      low >>> 24,
      (low >>> 16) & 0xff,
      (low >>> 8) & 0xff,
      low & 0xff,
    ) + name
  )
}

/** Returns the deadline in ms, or 0 if the string is too short to contain a deadline. */
export function deadlineOf(text: string): number {
  if (text.length < DEADLINE_BYTES) return 0
  return word(text, 0) * TWO_TO_32 + word(text, 4)
}

export function nameOf(text: string): string {
  return text.slice(DEADLINE_BYTES)
}

export function keyOf(text: string): Uint8Array {
  return keyFromName(text, DEADLINE_BYTES)
}

/** A reusable buffer in which `slotOfDeadline` converts its argument to bytes. */
const scratch = Buffer.allocUnsafeSlow(DEADLINE_BYTES + limits.storedKeyBytes)

/** Returns the slot of the cache key contained in a sort key. */
export function slotOfDeadline(text: string): number {
  return slotAt(scratch, DEADLINE_BYTES, scratch.write(text, 'latin1') - DEADLINE_BYTES)
}

export function deadlineRowKey(text: string): Uint8Array {
  return keyFromName(text)
}

/**
 * Decodes a row's key into a sort key.
 * @throws BadStateError if the bytes are not a valid deadline followed by a valid key.
 */
export function decodeDeadlineRowKey(key: Uint8Array): string {
  const text = keyName(key)
  const deadline = deadlineOf(text)
  const nameBytes = text.length - DEADLINE_BYTES
  if (!Number.isSafeInteger(deadline) || deadline === 0 || nameBytes < 1 || nameBytes > limits.storedKeyBytes)
    throw new BadStateError(`deadline row: invalid key (${key.length} bytes, deadline ${deadline})`)
  return text
}

function word(text: string, at: number): number {
  return (
    ((text.charCodeAt(at) << 24) |
      (text.charCodeAt(at + 1) << 16) |
      (text.charCodeAt(at + 2) << 8) |
      text.charCodeAt(at + 3)) >>>
    0
  )
}
