// The public types of `transaction`.
import type { Hash, InTransaction, List, SortedSet, StringSet } from './collections.ts'
import type { Duration } from './duration.ts'
import type { Keyspace } from './keyspace.ts'
import type { EvictOption, Key, TtlOption } from './options.ts'
import type { Entry } from './results.ts'

/** Options of {@link Transaction.set}. */
export interface TransactionSetOptions<Time extends Duration = number> extends TtlOption<Time>, EvictOption {}

/**
 * The keys as one run of a transaction's function sees them. All reads show one moment, and the function's own writes. Writes take effect
 * together, after the function has returned. With a keyspace, its prefix, type, codec and `ttl` apply.
 *
 * A call that fails ends the run, even if the function catches the error. No call is allowed once the function has returned.
 */
export interface Transaction {
  /**
   * Resolves with the value, or undefined on a miss. Reads that begin together share one request. Rejects for an entry with tags, a
   * collection or a value above 1 MiB, and with `CONFLICT` if the function must start over.
   */
  get<Value = unknown>(key: Key): Promise<Value | undefined>
  /** Like the above, for a key of the keyspace. */
  get<Value>(keyspace: Keyspace<Value>, key: Key): Promise<Value | undefined>
  /** Like `get`, with the version and the expiry. A write gets its version at the commit, so this is the stored one, or 0. */
  getEntry<Value = unknown>(key: Key): Promise<Entry<Value> | undefined>
  /** Like the above, for a key of the keyspace. */
  getEntry<Value>(keyspace: Keyspace<Value>, key: Key): Promise<Entry<Value> | undefined>
  /** Writes the value. An existing entry keeps its time to live and its `evict`, unless the options say otherwise. */
  set(key: Key, value: unknown, options?: TransactionSetOptions<Duration>): void
  /** Like the above, for a key of the keyspace. The keyspace's `ttl` applies unless the call has its own. */
  set<Value>(
    keyspace: Keyspace<Value>,
    key: Key,
    // This is `NoInfer<Value>`, which TypeScript 5.0 lacks. Otherwise a wrong value would widen the keyspace's type.
    value: [Value][Value extends unknown ? 0 : never],
    options?: TransactionSetOptions<Duration>,
  ): void
  /**
   * Adds `by` (default 1) to an integer and resolves with the sum, as `incr` of a cache does. It reads the key, so await it. `ttl` applies only
   * if this call creates the counter.
   */
  incr(key: Key, by?: number, options?: TtlOption<Duration>): Promise<number>
  /** Like the above, for a key of the keyspace. A new counter gets the keyspace's `ttl`, unless the call has its own. */
  incr<Value>(
    keyspace: Keyspace<Value>,
    key: Key,
    by?: number,
    options?: TtlOption<Duration>,
  ): Promise<number>
  /** Deletes the entry, if there is one. A running `getOrSet` of the key then stores nothing. */
  del(key: Key): void
  /** Like the above, for a key of the keyspace. */
  del<Value>(keyspace: Keyspace<Value>, key: Key): void
  /** Makes the entry expire `ttl` ms after the commit, if there is one. */
  touch(key: Key, ttl: Duration): void
  /** Like the above, for a key of the keyspace. */
  touch<Value>(keyspace: Keyspace<Value>, key: Key, ttl: Duration): void
  /**
   * Returns the collection as this run sees it. After a read, any change of the collection makes the function start over. A change without
   * a read conflicts with nobody. The function cannot read a collection after changing it. If one change fails, nothing is written.
   */
  on(sortedSet: SortedSet): InTransaction<SortedSet>
  /** Like the above, for a list. */
  on<Value>(list: List<Value>): InTransaction<List<Value>>
  /** Like the above, for a hash. A field that expires counts as a change. */
  on<Value>(hash: Hash<Value>): InTransaction<Hash<Value>>
  /** Like the above, for a set. */
  on(stringSet: StringSet): InTransaction<StringSet>
}

/**
 * The function of a transaction. It may run several times, so it should have no effects other than through `tx`. If it writes a key that it
 * has read with another call of the same client, that call rejects with `ARGUMENT_INVALID`.
 */
export type TransactionFunction<Result> = (tx: Transaction) => Result | PromiseLike<Result>
