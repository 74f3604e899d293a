// A key as a read found it, and writes that depend on it being still so.
import type { Value } from '@quorate/protocol'
import type { EvictOption, OperationOptions, TtlOption } from '../api/options.ts'
import type { ConditionalResult } from '../api/results.ts'
import type { Transacted } from '../api/transaction.ts'

export interface KeyState<V = unknown> {
  /** Version of the entry; 0 if there is none. */
  readonly version: number
  /** The decoded value; undefined on a miss. While the key is being loaded it is a miss with an entry, the placeholder. */
  readonly value: V | undefined
  /** The value as it is stored; null if there is no entry. */
  readonly stored: Value | null
  /** When the entry expires, log time, ms; 0 if never. */
  readonly expiresAt: number
  /** When the key was read, log time, ms. */
  readonly t: number
}

/** How long a fill lease holds. */
export interface LeaseTimes {
  readonly leaseMs: number
  /**
   * When it ends, as its placeholder says, log time, ms. The fraction of a millisecond is drawn for each load, and stays when its lease is
   * renewed: it tells the load from others.
   */
  readonly leaseUntil: number
}

/** One key, with the operations that `update` and `getOrSet` are made of. */
export interface KeyHandle<V = unknown> {
  /** Reads the key. */
  read(options: OperationOptions): Promise<KeyState<V>>
  /** Writes the value if the key has not changed since it was seen. */
  replace(
    seen: Pick<KeyState, 'version'>,
    value: unknown,
    options: OperationOptions & TtlOption & EvictOption,
  ): Promise<ConditionalResult>
  /**
   * Does the same, and leaves the entry its time to live and its `evict`. Rejects with `MIXED_VERSIONS` while a node is too old for that.
   */
  replaceValue(
    seen: Pick<KeyState, 'version'>,
    value: unknown,
    options: OperationOptions,
  ): Promise<Transacted>
  /** Gives the entry another time to live if it has not changed since it was seen. */
  touch(seen: Pick<KeyState, 'version'>, ttl: number, options: OperationOptions): Promise<ConditionalResult>
  /** Writes the placeholder of a fill lease if the key has not changed since it was seen. */
  writeLease(
    seen: Pick<KeyState, 'version'>,
    times: LeaseTimes,
    options: OperationOptions,
  ): Promise<ConditionalResult>
  /** Deletes the entry if it has this version. */
  remove(version: number): Promise<ConditionalResult>
}
