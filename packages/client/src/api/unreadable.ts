// Lets a read of many keys go on after an entry that it cannot decode (docs/guide/client.md, "Entries that cannot be decoded").
import { QuorateError } from '@quorate/protocol'
import { argumentInvalid } from './argument-invalid.ts'
import type { Key, UnreadableOption } from './options.ts'

export type OnUnreadable = UnreadableOption['onUnreadable']

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedOnUnreadable({ onUnreadable }: UnreadableOption): OnUnreadable {
  if (onUnreadable === undefined || typeof onUnreadable === 'function') return onUnreadable
  throw argumentInvalid(`onUnreadable must be a function, got ${typeof onUnreadable}`)
}

/** Passes the error of an entry to the user's function. Throws the error if there is no function. */
export function reportUnreadable(error: unknown, key: Key, onUnreadable: OnUnreadable): void {
  if (onUnreadable === undefined || !(error instanceof QuorateError)) throw error
  onUnreadable(error, key)
}

/** Returns the key in the form that `keyOf` gives it, or null if that is text and the key is not UTF-8. */
export function decodedKey(key: Uint8Array, keyOf: (key: Uint8Array) => Key): Key | null {
  try {
    return keyOf(key)
  } catch {
    return null
  }
}

/** Returns the error of a value with the key in its message, for calls that read many keys. */
export function withKey(error: unknown, key: Key): unknown {
  if (!(error instanceof QuorateError)) return error
  const { code, outcome, hint, message } = error
  return new QuorateError(code, outcome, `${Buffer.from(key).toString()}: ${message}`, {
    cause: error,
    hint: `${hint}, or pass onUnreadable to skip it`,
  })
}
