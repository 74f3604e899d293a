// Values that a loader brings and no cluster can keep: a text of 1.1 MB, a row with a `Date`. That comes with the data, not with the
// program.
import { QuorateError } from '@quorate/protocol'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import { FILL_UNCACHEABLE_MS } from '../limits.ts'
import { UNCACHEABLE } from '../values/placeholder.ts'

/** Returns the error that an `error` event tells: the caller has the value, and hears of nothing. */
export function notCachedError(key: Uint8Array, cause: QuorateError): QuorateError {
  const message = `the value loaded for ${JSON.stringify(Buffer.from(key).toString())} was not cached: ${cause.message}`
  return new QuorateError(cause.code, 'not-done', message, { cause, hint: cause.hint })
}

/** Puts a note in the place of what was seen: no older value stays there, and who misses the key waits for nobody. Never rejects. */
export async function markUncacheable(access: KeyHandle, seen: Pick<KeyState, 'version'>): Promise<void> {
  try {
    await access.writeLease(seen, { leaseMs: FILL_UNCACHEABLE_MS, leaseUntil: UNCACHEABLE }, {})
  } catch {
    // The entry that was seen ends by itself.
  }
}
