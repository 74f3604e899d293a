// Writes a key unless readers find a value there. `ifAbsent` alone also fails on the placeholder of `getOrSet` or of a Redis WATCH, which
// readers treat as missing.
import type { ConditionalResult } from '@quorate/client'
import type { CallOptions } from '@quorate/inspection'
import type { CliCache } from '../context.ts'

type Setter = Pick<CliCache, 'set'>
type SetOptions = Parameters<CliCache['set']>[2]

/** A version that no entry has. A write conditional on it never applies but returns the current version, without requiring read access. */
export const NO_VERSION: number = Number.MAX_SAFE_INTEGER
/** A placeholder can go, or be renewed, between two attempts. */
export const PLACEHOLDER_ATTEMPTS_MAX = 10

const hasValue = (result: ConditionalResult): boolean =>
  result.applied || result.value !== undefined || result.valueOmitted === true

/** `options` must not contain a write condition. */
export async function setIfMissing(
  cache: Setter,
  key: string | Uint8Array,
  value: unknown,
  options: SetOptions,
): Promise<ConditionalResult> {
  let version = 0
  for (let attempt = 1; ; attempt += 1) {
    const conditional = version === 0 ? { ifAbsent: true, ...options } : { ifVersion: version, ...options }
    let result = await cache.set(key, value, conditional)
    // The result of a retry may omit the value that it found.
    if (!result.applied && result.valueOmitted === true) result = await inspect(cache, key, options)
    if (hasValue(result) || attempt === PLACEHOLDER_ATTEMPTS_MAX) return result
    version = result.version
  }
}

/** Resolves with the version of the key's placeholder, with 0 if it has no entry, or with null if it has a value. */
export async function placeholderVersionOf(
  cache: Setter,
  key: Uint8Array,
  call: CallOptions,
): Promise<number | null> {
  const result = await inspect(cache, key, call)
  return hasValue(result) ? null : result.version
}

const inspect = (
  cache: Setter,
  key: string | Uint8Array,
  { timeout, signal }: CallOptions,
): Promise<ConditionalResult> => cache.set(key, 0, { timeout, signal, ifVersion: NO_VERSION })
