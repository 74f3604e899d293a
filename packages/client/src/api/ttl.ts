// Validates the time to live of an entry.
import { limits } from '@quorate/protocol'
import { argumentInvalid } from './argument-invalid.ts'

/** Returns the time to live that a write carries; 0 if none. @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function ttlOf(options: { readonly ttl?: number | undefined }): number {
  return options.ttl === undefined ? 0 : checkedTtl(options.ttl)
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedTtl(ttl: number): number {
  if (Number.isSafeInteger(ttl) && ttl > 0 && ttl <= limits.ttlMs) return ttl
  throw argumentInvalid(`ttl must be an integer from 1 to ${limits.ttlMs} ms (ten years), got ${String(ttl)}`)
}
