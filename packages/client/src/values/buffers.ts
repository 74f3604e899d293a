// Returns binary data in values as `Buffer`, for programs that opt in.
import { QuorateError } from '@quorate/protocol'
import type { Codec } from './codec.ts'
import { isMapOrSet, mapMembers } from './collections.ts'
import { isArrayPrototype, isBytes, isObjectPrototype } from './realm.ts'

/** The type in which binary data in values is returned. */
export type BytesAs = 'uint8array' | 'buffer'

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedBytes(
  bytes: BytesAs | undefined,
  otherwise: BytesAs | undefined,
): BytesAs | undefined {
  if (bytes === undefined) return otherwise
  if (bytes === 'uint8array' || bytes === 'buffer') return bytes
  throw new QuorateError(
    'ARGUMENT_INVALID',
    'not-done',
    `bytes must be "uint8array" or "buffer", got ${String(bytes)}`,
  )
}

/** Wraps the codec so that it decodes binary data as `Buffer`. */
export const withBuffers = (codec: Codec, isBuiltIn: boolean): Codec => ({
  encode: (value) => codec.encode(value),
  decode: (bytes) => buffersIn(codec.decode(bytes), isBuiltIn),
})

/**
 * Replaces each byte array in the decoded value with a `Buffer` view of the same memory. Of a custom codec's result, only arrays and plain
 * objects are searched, because a copy of its maps and sets could lose shared references.
 */
export function buffersIn(value: unknown, isBuiltIn: boolean): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (isBytes(value)) return Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  const prototype: unknown = Object.getPrototypeOf(value)
  if (!isArrayPrototype(prototype) && !isObjectPrototype(prototype))
    return isBuiltIn && isMapOrSet(value)
      ? mapMembers(value, (member) => buffersIn(member, isBuiltIn))
      : value
  // Unlike `Object.entries`, these loops allocate nothing. Only the arrays of a custom codec can have properties besides their items.
  if (isBuiltIn && Array.isArray(value)) {
    for (let index = 0; index < value.length; index += 1) {
      const item: unknown = value[index]
      if (typeof item === 'object' && item !== null) value[index] = buffersIn(item, isBuiltIn)
    }
    return value
  }
  const fields = value as Record<string, unknown>
  for (const key in fields) {
    const part = fields[key]
    if (typeof part === 'object' && part !== null && Object.hasOwn(fields, key))
      fields[key] = buffersIn(part, isBuiltIn)
  }
  return value
}
