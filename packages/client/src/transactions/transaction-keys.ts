// Resolves the keys that a transaction's function names, with or without a keyspace.
import { slotOf } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import { keyBytes } from '../api/key.ts'
import type { Key } from '../api/options.ts'
import { PrefixedCache, type ResolvedKey } from '../api/prefixed-cache.ts'
import type { KeyOperations } from '../dispatch/user-operations.ts'
import type { Codec } from '../values/codec.ts'
import { isBytes } from '../values/realm.ts'

/** The settings of a cache, a database or a keyspace. */
export interface KeySettings {
  readonly codec: Codec
  /** The codec as reads use it. */
  readonly reader: Codec
  readonly hasTags: boolean
  /** Each database has its own, and all other keys of a client share one. */
  readonly operations: KeyOperations
}

export interface TransactionKey {
  readonly bytes: Uint8Array
  readonly slot: number
  readonly settings: KeySettings
  readonly ttl: number | undefined
}

/** Whether the first argument of a call of `tx` is meant as a keyspace. */
export const isKeyspace = (first: unknown): first is object =>
  typeof first === 'object' && first !== null && !isBytes(first) && 'prefix' in first

export class TransactionKeys {
  readonly #home: object
  readonly #settings: WeakMap<object, KeySettings>

  /** `home` is the cache or database whose keys need no keyspace. `settings` has those of all caches of the client. */
  constructor(home: object, settings: WeakMap<object, KeySettings>) {
    this.#home = home
    this.#settings = settings
  }

  /** @throws QuorateError `ARGUMENT_INVALID`, `KEY_INVALID`; `not-done`. */
  resolve(keyspace: object | null, given: Key): TransactionKey {
    const { cache, key, ttl } = resolvedIn(keyspace ?? this.#home, given)
    const settings = this.#settings.get(cache)
    if (settings === undefined)
      throw argumentInvalid(
        'a transaction cannot use a keyspace or a collection of another client',
        'open it on this client or on one of its databases',
      )
    if (settings.hasTags)
      throw argumentInvalid('a transaction cannot use a keyspace with tags', 'use a keyspace without tags')
    const bytes = keyBytes(key)
    return { bytes, slot: slotOf(bytes), settings, ttl }
  }
}

const resolvedIn = (owner: object, key: Key): ResolvedKey =>
  owner instanceof PrefixedCache ? PrefixedCache.resolve(owner, key) : { cache: owner, key, ttl: undefined }

/** Keys outside a database can have its slot too, but their writes are not pinned. */
export const canShareCommit = (one: TransactionKey, other: TransactionKey): boolean =>
  one.slot === other.slot && one.settings.operations === other.settings.operations
