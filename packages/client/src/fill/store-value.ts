// Writes a loaded value, or marks its key as uncacheable. Whether a value can be stored depends on the data, such as a 20 MB string, a
// class instance or a tag that was just invalidated, so a refusal is no error of the call.
import { ENTRY_CLASS, QuorateError, quotedPrefix } from '@quorate/protocol'
import { nameByStoredKey } from '../api/named-error.ts'
import type { FillTimes } from '../api/get-or-set-options.ts'
import type { ConditionalResult } from '../api/results.ts'
import { isUncacheable } from '../calls/failures.ts'
import { FOR_LOAD, type KeyState, type KeyHandle } from '../compound/key-handle.ts'
import { FILL_UNCACHEABLE_MS } from '../limits.ts'
import type { Events } from '../observe/events.ts'
import type { Codec } from '../values/codec.ts'
import { isLarge } from '../values/large-value.ts'
import { UNCACHEABLE } from '../values/placeholder.ts'
import { encodeUserValue } from '../values/value.ts'
import type { Fence } from './lease.ts'
import type { LoadMetadata } from './load-metadata.ts'

export interface StoreDeps {
  readonly key: Uint8Array
  readonly access: KeyHandle
  readonly codec: Codec
  readonly events: Events
  readonly times: FillTimes
}

export interface LoadedValue {
  readonly value: unknown
  readonly metadata: LoadMetadata
  readonly fence: Fence
}

/**
 * Writes the value over the fence. Resolves with null if the value cannot be stored, or if a tag was invalidated during the load. The
 * fence is then replaced too, so that no older value is served.
 */
export async function storeValue(
  { key, access, codec, events, times }: StoreDeps,
  { value, metadata, fence }: LoadedValue,
  timeoutMs: number,
): Promise<ConditionalResult | null> {
  try {
    const isDated = !metadata.inherits || (await metadata.inheritTags())
    const options = isDated ? metadata.writeOptions() : null
    if (options === null) return await markUncacheable(access, await fence.end())
    const isSlow = times.allowsLarge && isLarge(encodeUserValue(value, codec))
    // If the lease expired while a large value is on its way, the write would fail at every load.
    if (isSlow) await fence.prolong(times.timeoutMs)
    const lease = await fence.end()
    // The write need not wait for the check, because readers do not see a dead value. It must not stay, or each would load in turn.
    const [stored, isDead] = await Promise.all([
      access.replace(lease, value, {
        ...options,
        [ENTRY_CLASS]: 'loaded',
        [FOR_LOAD]: true,
        timeout: isSlow ? times.timeoutMs : timeoutMs,
      }),
      metadata.isInvalidated(fence.isValue),
    ])
    return stored.applied && isDead ? await markUncacheable(access, stored) : stored
  } catch (error) {
    if (!isUncacheable(error)) throw error
    events.emitNotCached(notCachedError(key, error))
    return markUncacheable(access, await fence.end())
  }
}

/** Returns the error to emit as an `error` event. The `getOrSet` call itself still resolves with the value. */
function notCachedError(key: Uint8Array, cause: QuorateError): QuorateError {
  const message = `the value loaded for ${quotedPrefix(key)} was not cached: ${cause.message}`
  const error = new QuorateError(cause.code, 'not-done', message, { cause, hint: cause.hint })
  return nameByStoredKey(error, 'getOrSet', key)
}

/** Replaces the `seen` entry with an "uncacheable" marker, so that callers that miss do not wait for each other. Never rejects. */
async function markUncacheable(access: KeyHandle, seen: Pick<KeyState, 'version'>): Promise<null> {
  try {
    await access.writeLease(seen, { leaseMs: FILL_UNCACHEABLE_MS, leaseUntil: UNCACHEABLE }, {})
  } catch {
    // Ignore the error, because the existing entry expires anyway.
  }
  return null
}
