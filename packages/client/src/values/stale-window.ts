// Writes and reads the stale window of an entry (docs/internals/loads.md, "Stale windows").
import {
  type Answer,
  encodeTaggedValue,
  encodeWindowedValue,
  endOfTtl,
  type StaleWindow,
  type TagHeader,
  type Value,
  type WindowedValue,
} from '@quorate/protocol'
import { encodeUserValue, resolveCodec } from './value.ts'

type Applied = Extract<Answer, { type: 'applied' }>

/** The key of an internal option of `set`, whose `ttl` then includes the window. */
export const STALE_WINDOW: unique symbol = Symbol('staleWindow')

export interface StaleWindowOption {
  readonly [STALE_WINDOW]?: StaleWindow
}

/**
 * Puts the tags, and the window that the options of the write ask for, in front of an encoded value.
 * @throws QuorateError `VALUE_TOO_LARGE`, `not-done`.
 */
export function withHeader(value: Value, tags: TagHeader | null, options: object): Value {
  const window = (options as StaleWindowOption)[STALE_WINDOW]
  const tagged = tags && { ...tags, value }
  const bytes = window
    ? encodeWindowedValue({ ...window, tagged, value })
    : tagged && encodeTaggedValue(tagged)
  // The raw codec applies the size limit to the value together with its header.
  return bytes === null ? value : encodeUserValue(bytes, resolveCodec('raw'))
}

/**
 * Returns the answer to a read as if the entry had neither tags nor a window, and were removed `staleMs` after its time to live. Returns
 * null if it would be gone at the log time `t`.
 */
export function withinWindow(
  { type, position, result }: Applied,
  window: WindowedValue,
  staleMs: number,
  t: number,
): Applied | null {
  if (result.type !== 'entry') return null
  const expiresAt = endOfTtl(window, result.expiresAt) + staleMs
  return expiresAt <= t ? null : { type, position, result: { ...result, value: window.value, expiresAt } }
}
