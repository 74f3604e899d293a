// A key's *name* is the key as a string, for use in maps. Latin-1 has one character per byte, so two names are equal exactly when their
// keys are.
import { ON_HEAP_BYTES_MAX } from '@quorate/protocol'

const scratch = Buffer.allocUnsafeSlow(ON_HEAP_BYTES_MAX)

export function keyName(key: Uint8Array): string {
  if (key instanceof Buffer) return key.toString('latin1')
  if (key.length > ON_HEAP_BYTES_MAX)
    return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')
  scratch.set(key)
  return scratch.toString('latin1', 0, key.length)
}

/** Up to this length, a loop copies a key faster than a view and `set` do. */
export const LOOPED_BYTES_MAX = 128

/** The name begins at `start` in the text. */
export function keyFromName(text: string, start = 0): Uint8Array {
  const key = new Uint8Array(text.length - start)
  if (key.length > LOOPED_BYTES_MAX) Buffer.from(key.buffer).write(text.slice(start), 'latin1')
  else for (let at = 0; at < key.length; at++) key[at] = text.charCodeAt(start + at)
  return key
}
