// Names keys for a `Map` or `Set` that may hold many long keys.
import { createHash } from 'node:crypto'
import { limits } from '../limits.ts'

/** From this length on, V8 hashes a string only by its length. A `Map` then compares each such name with all others of that length. */
export const UNHASHED_LENGTH = 16_384

/** Returns a short string that identifies the key. A long key gets its digest, which begins with a character that no byte has. */
export function mapKeyOf(key: Uint8Array): string {
  if (key.length > limits.shortKeyBytes) return `\u0100${createHash('sha256').update(key).digest('base64')}`
  return (key instanceof Buffer ? key : Buffer.from(key.buffer, key.byteOffset, key.length)).toString(
    'latin1',
  )
}
