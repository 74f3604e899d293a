// Encodes and validates strings and ids for the wire format.
import { isUtf8 } from 'node:buffer'
import { offHeap } from './off-heap.ts'

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const encoder = new TextEncoder()
const IDENTITY = /^[0-9a-f]{32}$/

/** Length of an identity (cluster id, dirId) on the wire. */
export const IDENTITY_BYTES = 16

/** False for a string with a lone surrogate, which would not round-trip through UTF-8. */
export function isWellFormed(text: string): boolean {
  return text.isWellFormed()
}

/** True for 32 lower-case hex digits. */
export function isIdentity(value: unknown): value is string {
  return typeof value === 'string' && IDENTITY.test(value)
}

/** Encodes well-formed text. */
export function utf8(text: string): Uint8Array {
  return encoder.encode(text)
}

/** Decodes UTF-8; null if the bytes are not well-formed. */
export function decodeUtf8(bytes: Uint8Array): string | null {
  return isUtf8(offHeap(bytes)) ? decoder.decode(bytes) : null
}

/** Returns lower-case hex digits. */
export function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex')
}

export function bytesOfHex(hex: string): Uint8Array {
  return new Uint8Array(Buffer.from(hex, 'hex'))
}
