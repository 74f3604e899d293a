// Handles loaded values that can never be stored, such as a 20 MB string or a class instance. These failures depend on the data, and
// are not programming errors.
import { QuorateError } from '@quorate/protocol'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import { FILL_UNCACHEABLE_MS } from '../limits.ts'
import { UNCACHEABLE } from '../values/placeholder.ts'

/** Returns the error to emit as an `error` event. The `getOrSet` call itself still resolves with the value. */
export function notCachedError(key: Uint8Array, cause: QuorateError): QuorateError {
  const message = `the value loaded for ${JSON.stringify(Buffer.from(key).toString())} was not cached: ${cause.message}`
  return new QuorateError(cause.code, 'not-done', message, { cause, hint: cause.hint })
}

/**
 * Replaces the `seen` entry with an "uncacheable" marker, so that no older value is served and callers that miss do not wait for each
 * other. Never rejects.
 */
export async function markUncacheable(access: KeyHandle, seen: Pick<KeyState, 'version'>): Promise<void> {
  try {
    await access.writeLease(seen, { leaseMs: FILL_UNCACHEABLE_MS, leaseUntil: UNCACHEABLE }, {})
  } catch {
    // Ignore the error, because the existing entry expires anyway.
  }
}
