// The primitive operations from which `update` and `getOrSet` are built.
import { AS_STORED, onlyClassOf, QuorateError } from '@quorate/protocol'
import type { Cache } from './api/cache.ts'
import { conditionOf } from './api/condition.ts'
import type { Duration } from './api/duration.ts'
import type { OperationOptions, SetOptions } from './api/options.ts'
import { NEW_TTL } from './api/transact.ts'
import { ttlOf } from './api/ttl.ts'
import { asLease } from './api/unordered.ts'
import type { ReadBody } from './calls/operation-body.ts'
import type { KeyState, KeyHandle } from './compound/key-handle.ts'
import type { AnswerMapper } from './dispatch/user-call.ts'
import type { KeyOperations } from './dispatch/user-operations.ts'
import { type AnswerDecoder, withoutValue } from './answer-decoder.ts'
import { IF_LARGE, type IfLargeOption } from './values/large-value.ts'
import { placeholder } from './values/placeholder.ts'

const linearizable: ReadBody = { op: 'get', how: null, isNear: false }
const keepsEntry: IfLargeOption = { [IF_LARGE]: 'keep' }

type Writes = Pick<Cache, 'set' | 'transact'>

export class KeyAccess {
  readonly #cache: Writes
  readonly #operations: KeyOperations
  readonly #decoder: AnswerDecoder

  constructor(cache: Writes, operations: KeyOperations, decoder: AnswerDecoder) {
    this.#cache = cache
    this.#operations = operations
    this.#decoder = decoder
  }

  /** Returns the operations on one key. Each operation is reported to the user's `observer`. */
  of<V>(
    key: Uint8Array,
    { observer }: OperationOptions<Duration>,
    read: ReadBody = linearizable,
    map: AnswerMapper<KeyState | Promise<KeyState>> = this.#decoder.seenUntagged,
  ): KeyHandle<V> {
    const observerOption = observer === undefined ? {} : { observer }
    const cache = this.#cache
    return {
      // Use `runCleanup`, because releasing a lease may need a read even after `close`. The deadline scope already prevents new work at
      // that point.
      read: (options) =>
        this.#operations.runCleanup(
          key,
          read,
          { ...options, ...observerOption },
          map as AnswerMapper<KeyState<V>>,
        ),
      replace: ({ version }, value, options) =>
        cache.set(key, value, { ...AS_STORED, ...options, ...observerOption, ...ifUnchanged(version) }),
      replaceFresh: ({ version }, value, options) =>
        cache.set(key, value, { ...options, ...observerOption, ifVersion: version }),
      replaceValue: ({ version }, value, ttl, options) => {
        const change = {
          op: 'replace',
          key,
          value,
          ifVersion: version,
          [NEW_TTL]: ttl,
          ...onlyClassOf(options),
        } as const
        const observed = { ...AS_STORED, ...options, ...observerOption }
        return cache.transact([change], observed).catch((error: unknown) => {
          if (!(error instanceof QuorateError) || error.code !== 'VALUE_TOO_LARGE') throw error
          // A transaction takes no large value.
          return cache.set(key, value, { ...observed, ...keepsEntry, ttl, ifVersion: version })
        })
      },
      writeLease: async ({ version }, { leaseMs, leaseUntil }, options) => {
        const condition = conditionOf(ifUnchanged(version))
        const body = {
          op: 'set',
          value: placeholder(leaseUntil),
          condition,
          ttl: ttlOf({ ttl: leaseMs }),
          entryClass: 'loaded',
        } as const
        return this.#operations.run(key, body, { ...asLease, ...options, ...observerOption }, withoutValue)
      },
      remove: async (version) => {
        const condition = conditionOf({ ifVersion: version })
        return this.#operations.runCleanup(
          key,
          { op: 'del', condition },
          { ...asLease, ...observerOption },
          withoutValue,
        )
      },
    }
  }
}

/** Returns the write condition that the key still has this version. Version 0 means that the key must be absent. */
function ifUnchanged(version: number): Pick<SetOptions, 'ifVersion' | 'ifAbsent'> {
  return version === 0 ? { ifAbsent: true } : { ifVersion: version }
}
