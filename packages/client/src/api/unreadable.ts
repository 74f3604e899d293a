// Lets a multi-key read continue past an entry that it cannot decode (docs/guide/client.md, "Entries that cannot be decoded").
import { QuorateError, quotedPrefix } from '@quorate/protocol'
import { argumentInvalid } from './argument-invalid.ts'
import { callbackError, namedError } from './named-error.ts'
import type { Key, UnreadableOption } from './options.ts'

export type OnUnreadable = UnreadableOption['onUnreadable']

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedOnUnreadable({ onUnreadable }: UnreadableOption): OnUnreadable {
  if (onUnreadable === undefined || typeof onUnreadable === 'function') return onUnreadable
  throw argumentInvalid(`onUnreadable must be a function, got ${typeof onUnreadable}`)
}

/** Passes an entry's decoding error to `onUnreadable`, or rethrows it if there is no such callback. */
export function reportUnreadable(
  thrown: unknown,
  operation: 'getMany' | 'scan' | 'watch',
  key: Key,
  onUnreadable: OnUnreadable,
): void {
  const error = namedError(thrown, operation, key)
  if (onUnreadable === undefined || !(error instanceof QuorateError)) throw error
  try {
    onUnreadable(error, key)
  } catch (failure) {
    throw callbackError(failure)
  }
}

/** Returns `keyOf(key)`, or null if `keyOf` throws because the key is not valid UTF-8. */
export function decodedKey(key: Uint8Array, keyOf: (key: Uint8Array) => Key): Key | null {
  try {
    return keyOf(key)
  } catch {
    return null
  }
}

/** Adds the key's prefix to the message of a decoding error, so that a multi-key read shows which kind of value failed. */
export function withKey(error: unknown, key: Key): unknown {
  if (!(error instanceof QuorateError)) return error
  const { code, outcome, hint, message } = error
  return new QuorateError(code, outcome, `the key ${quotedPrefix(key)}: ${message}`, {
    cause: error,
    hint: `${hint}, or pass onUnreadable to skip it`,
  })
}
