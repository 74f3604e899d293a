// Names keys for a `Map` or `Set` that may hold many long keys.
import { createHash } from 'node:crypto'
import { isLongKey } from '@quorate/protocol'

/**
 * Returns a string that identifies the key. A long key gets its digest, because V8 hashes a string of 16,384 characters or more only by its
 * length, so that each lookup would compare all such keys. A digest begins with a character that no byte has.
 */
export const mapKeyOf = (key: Uint8Array): string =>
  isLongKey(key)
    ? `\u0100${createHash('sha256').update(key).digest('base64')}`
    : Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')
