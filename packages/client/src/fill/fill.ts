// What one `getOrSet` call works with, and how it ends.
import type { FillTimes, GetOrSetOutcome, LoadContext, Loader } from '../api/get-or-set-options.ts'
import type { Generation } from '../calls/pending-work.ts'
import type { DeadlineScopes } from '../compound/deadline-scope.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import type { Events } from '../observe/events.ts'
import type { LoadDependencies } from '../tags/dependencies.ts'
import type { Prefetched } from '../tags/tag-scope.ts'
import type { Codec } from '../values/codec.ts'
import type { FillTags } from './load-metadata.ts'
import type { Waiters } from './waiters.ts'

export interface Fill<V> {
  readonly key: Uint8Array
  readonly waiters: Waiters
  readonly scopes: DeadlineScopes
  /** The call as pending work. Its reloads, writes and releases belong to it, although they may begin later. */
  readonly cause: Generation
  readonly events: Events
  readonly access: KeyHandle<V>
  /** The key that has the lease while a stale value stays; null if there is no such key, or if the call accepts no stale value. */
  readonly leaseKey: Uint8Array | null
  /** Returns the handle of that key, if there is one. Any call may need it, because the stale value may be that of other callers. */
  readonly leaseAccess: () => KeyHandle | null
  /** The codec as reads use it, for copies of a value that was not stored. */
  readonly codec: Codec
  readonly loader: Loader<V, LoadContext>
  readonly tags: FillTags
  /** The dependencies of the loader that made the call, if any. */
  readonly dependent: LoadDependencies | undefined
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

/** What a caller has read of a key that needs a load. */
export interface Observation<V> {
  readonly entry: KeyState<V>
  /** The entry that holds the key's lease, if it has one. That is `entry` itself, unless a stale value must stay there. */
  readonly lease: KeyState
  readonly leaseAccess: KeyHandle
  /** When the reads began, in monotonic ms. The duration of a new lease is measured from then. */
  readonly readAt: number
}

/** `lease` is the entry under the lease key, if that was read. If not, it is guessed to be absent, which saves a round trip. */
export function observationOf<V>(
  { access, leaseAccess }: Fill<V>,
  entry: KeyState<V>,
  lease: KeyState | null,
  readAt: number,
): Observation<V> {
  const apart = entry.value !== undefined || entry.hasWindow ? leaseAccess() : null
  if (apart === null) return { entry, lease: entry, leaseAccess: access, readAt }
  const absent = { version: 0, value: undefined, stored: null, expiresAt: 0, t: entry.t }
  return { entry, lease: lease ?? absent, leaseAccess: apart, readAt }
}
