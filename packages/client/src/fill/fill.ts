// What one `getOrSet` call works with, and how it ends.
import type { FillTimes, GetOrSetOutcome, LoadContext, Loader } from '../api/get-or-set-options.ts'
import type { DeadlineScopes } from '../compound/deadline-scope.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import type { Events } from '../observe/events.ts'
import type { Prefetched } from '../tags/tag-scope.ts'
import type { Codec } from '../values/codec.ts'
import type { FillTags } from './load-metadata.ts'
import type { Revalidations } from './revalidate.ts'
import type { Waiters } from './waiters.ts'

export interface Fill<V> {
  readonly key: Uint8Array
  readonly waiters: Waiters
  readonly revalidations: Revalidations
  readonly scopes: DeadlineScopes
  readonly events: Events
  readonly access: KeyHandle<V>
  /** Returns the handle of the key that has the lease while a stale value stays; null if there is no such key. */
  readonly leaseAccess: (() => KeyHandle) | null
  /** The codec as reads use it, for copies of a value that was not stored. */
  readonly codec: Codec
  readonly loader: Loader<V, LoadContext>
  readonly tags: FillTags
  /** The lookups of the call's tags that began with its first read. */
  readonly prefetched: Prefetched | undefined
  readonly times: FillTimes
  readonly signal: AbortSignal | undefined
}

/** A value, or the error of a loader. Errors of the cluster and timeouts are thrown instead. */
export type FillResult<V> =
  | { readonly outcome: GetOrSetOutcome; readonly value: V }
  | { readonly outcome: 'failed'; readonly error: unknown }

/** Whether the value was softly invalidated, or is past its `ttl`. */
export function isStale({ expiresAt, t, freshness }: KeyState, { staleMs }: FillTimes): boolean {
  return freshness === 'stale' || (staleMs > 0 && expiresAt > 0 && t >= expiresAt - staleMs)
}

/** Whether the entry has a value that is returned without waiting for a loader. Any other value is kept only for `staleIfError`. */
export function isServable(seen: KeyState, times: FillTimes): boolean {
  if (seen.value === undefined) return false
  const { staleMs, revalidateMs } = times
  if (revalidateMs === staleMs || !isStale(seen, times)) return true
  return revalidateMs > 0 && (seen.expiresAt === 0 || seen.t < seen.expiresAt - staleMs + revalidateMs)
}

/** Returns a servable value, and starts its reload in the background if it is stale. */
export function serve<V>(fill: Fill<V>, seen: KeyState<V>, outcome: 'hit' | 'waited'): FillResult<V> {
  const value = seen.value as V
  if (!isStale(seen, fill.times)) return { outcome, value }
  if (fill.leaseAccess !== null) fill.revalidations.start(seen, { ...fill, lease: fill.leaseAccess() })
  return { outcome: 'stale', value }
}
