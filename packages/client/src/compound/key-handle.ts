// The state of a key at a read, and compare-and-set writes based on that state.
import type { EntryClassOption, Value } from '@quorate/protocol'
import type { EvictOption, OperationOptions, TagOptions, TtlOption } from '../api/options.ts'
import type { ConditionalResult } from '../api/results.ts'
import type { Transacted } from '../api/transact.ts'
import type { UnorderedOption } from '../api/unordered.ts'

export interface KeyState<V = unknown> {
  /** Version of the entry; 0 if there is none. */
  readonly version: number
  /** The decoded value; undefined on a miss. A key that `getOrSet` is loading has an entry (the lease placeholder) but no value. */
  readonly value: V | undefined
  /** The value as it is stored; null if there is no entry. */
  readonly stored: Value | null
  /** When the entry expires, in ms on the log clock; 0 if never. */
  readonly expiresAt: number
  /** When the key was read, in ms on the log clock. */
  readonly t: number
  /** The result of checking tags; missing if there were none to check. A dead entry has no `value`. */
  readonly freshness?: 'fresh' | 'stale' | 'dead'
  /** Marks an entry whose stale window this reader does not use. With a `value` it is fresh; without one, other callers may still use it. */
  readonly hasWindow?: true
}

/** The duration and expiry time of a fill lease. */
export interface LeaseTimes {
  readonly leaseMs: number
  /**
   * When the lease expires, in ms on the log clock, as stored in its placeholder. Its lowest bits identify the load that
   * holds the lease, and renewals keep them.
   */
  readonly leaseUntil: number
}

/** Marks the write of a loaded value. If it loses against a lock or a collection, its result omits that entry, because `getOrSet` would return it as a value. */
export const FOR_LOAD: unique symbol = Symbol('quorate.forLoad')

export interface ForLoadOption {
  readonly [FOR_LOAD]?: true
}

/** The primitive operations on one key from which `update` and `getOrSet` are built. */
export interface KeyHandle<V = unknown> {
  read(options: OperationOptions & UnorderedOption): Promise<KeyState<V>>
  /** Writes the value if the key still has the version in `seen`. */
  replace(
    seen: Pick<KeyState, 'version'>,
    value: unknown,
    options: OperationOptions & TtlOption & EvictOption & TagOptions & EntryClassOption & ForLoadOption,
  ): Promise<ConditionalResult>
  /** Like `replace`, but also fails if the entry has entered its stale window, which leaves its version as it was. */
  replaceFresh: KeyHandle['replace']
  /** Like `replace`, but preserves the entry's `evict` flag and the class `kept`, and without `ttl` also its time to live. */
  replaceValue(
    seen: Pick<KeyState, 'version'>,
    value: unknown,
    ttl: number | undefined,
    options: OperationOptions & EntryClassOption,
  ): Promise<Transacted>
  /** Writes a fill lease placeholder if the key still has the version in `seen`. */
  writeLease(
    seen: Pick<KeyState, 'version'>,
    times: LeaseTimes,
    options: OperationOptions,
  ): Promise<ConditionalResult>
  /** Deletes the entry if it has this version. */
  remove(version: number): Promise<ConditionalResult>
}
