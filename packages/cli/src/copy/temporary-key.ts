// Names the key in which a value is built before RENAME makes it visible.
//
// The name has the form `KEY:quorate-copy:...`. The next run deletes the temporary keys of an interrupted run, or they expire after ten
// minutes.
import { randomBytes } from 'node:crypto'
import { crc16, limits, slotOf } from '@quorate/protocol'
import { bytesOf } from './resp.ts'

const MARKER = ':quorate-copy:'
const PATTERN = new RegExp(`${MARKER}[0-9a-f]{12}-[0-9a-z]+-+[^]{2}$`)
/** The server may have escaped the last two bytes. */
const QUOTED_SUFFIX = new RegExp(`${MARKER}[0-9a-f]{12}-[^]*(?=["'])`)
/** Leaves room for the suffix and a database's prefix. */
const KEPT_BYTES_MAX = limits.shortKeyBytes - 100

/** Two copies that run at once must never write into the same temporary key. */
const runId = randomBytes(6).toString('hex')
let count = 0
/** For each CRC-16, the two bytes that have it. */
let preimages: Uint16Array | undefined

export const isTemporaryKey = (key: string): boolean => key.includes(MARKER) && PATTERN.test(key)

/** Returns the key that a temporary key was made for, or its start if it is very long. Returns any other key unchanged. */
export const keyOfTemporary = (key: string): string => key.replace(PATTERN, '')

/** In a server's error, turns the quoted name of a temporary key into that of the user's key. */
export const withoutTemporarySuffix = (message: string): string => message.replace(QUOTED_SUFFIX, '')

/**
 * Returns an unused name in the key's slot, as RENAME requires in a cluster. The name begins with the key, so that a token or ACL with a
 * prefix allows it. A hash tag cannot select the slot of every key, for example of `a{}`, so the last two bytes adjust the CRC instead.
 */
export function temporaryKeyFor(key: string, slotPrefix: string): string {
  preimages ??= invertCrc()
  count += 1
  const slot = slotOf(bytesOf(slotPrefix + key))
  for (let stem = `${key.slice(0, KEPT_BYTES_MAX)}${MARKER}${runId}-${count.toString(36)}-`; ; stem += '-') {
    const tail = (preimages[slot] ?? 0) ^ crc16(bytesOf(slotPrefix + stem))
    const name = stem + String.fromCodePoint(tail >> 8, tail & 0xff)
    // This fails only if the two bytes happen to close a hash tag.
    if (slotOf(bytesOf(slotPrefix + name)) === slot) return name
  }
}

function invertCrc(): Uint16Array {
  const table = new Uint16Array(0x1_00_00)
  const bytes = Buffer.alloc(2)
  for (let tail = 0; tail < table.length; tail += 1) {
    bytes.writeUInt16BE(tail)
    table[crc16(bytes)] = tail
  }
  return table
}
