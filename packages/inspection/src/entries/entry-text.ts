// Turns stored keys and values into text.
import { isUtf8 } from 'node:buffer'
import { escapeJson } from '../text/escape-controls.ts'

/** Returns a key as text. A key that is not valid UTF-8 is shown in hex with a `0x` prefix. */
export const displayKey = (key: string | Uint8Array): string =>
  typeof key === 'string'
    ? key
    : isUtf8(key)
      ? Buffer.from(key).toString()
      : `0x${Buffer.from(key).toString('hex')}`

/**
 * Formats one line of JSON. Bytes are `{ "base64": ... }`. Integers beyond 2^53, NaN and infinities are strings, as JSON has none of them.
 * A `Set` is an array, and a `Map` is an array of pairs.
 */
export function toJson(value: unknown): string {
  const json = JSON.stringify(value, function (this: Record<string, unknown>, key, field: unknown) {
    if (typeof field === 'bigint' || (typeof field === 'number' && !Number.isFinite(field)))
      return String(field)
    if (field instanceof Map || field instanceof Set) return [...field]
    // Read the original from the parent: `Buffer.toJSON` has turned `field` into `{ type, data }`, which a stored object may resemble.
    const original = this[key]
    return original instanceof Uint8Array ? { base64: Buffer.from(original).toString('base64') } : field
  })
  return escapeJson(json)
}

/** Formats a value for `get`. Strings are printed without quotes, so that they can be piped, and other values as JSON. */
export function formatValue(value: unknown): string {
  return typeof value === 'string' ? value : toJson(value)
}
