// The single operations of which `update` and `getOrSet` consist.
import type { Cache } from './api/cache.ts'
import { conditionOf } from './api/condition.ts'
import type { OperationOptions, SetOptions } from './api/options.ts'
import { ttlOf } from './api/ttl.ts'
import type { ReadBody } from './calls/user-body.ts'
import type { Seen, SeenKey } from './compound/seen.ts'
import type { AnswerMap } from './dispatch/user-call.ts'
import type { UserOperations } from './dispatch/user-operations.ts'
import type { ShownAnswers } from './shown-answers.ts'
import { placeholder } from './values/placeholder.ts'

const linearizable: ReadBody = { op: 'get', how: null, isNear: false }

type Writes = Pick<Cache, 'set' | 'transact' | 'touch'>

export class KeyAccess {
  readonly #cache: Writes
  readonly #operations: UserOperations
  readonly #shown: ShownAnswers

  constructor(cache: Writes, operations: UserOperations, shown: ShownAnswers) {
    this.#cache = cache
    this.#operations = operations
    this.#shown = shown
  }

  /** Returns the operations on one key. The user's `observer` hears of each. */
  of<V>(key: Uint8Array, { observer }: OperationOptions, read: ReadBody = linearizable): SeenKey<V> {
    const observerOption = observer === undefined ? {} : { observer }
    const cache = this.#cache
    return {
      // `runLast`: after `close` the span lets no new work begin, but releasing a lease may still have to read.
      see: (options) =>
        this.#operations.runLast(
          key,
          read,
          { ...options, ...observerOption },
          this.#shown.seen as AnswerMap<Seen<V>>,
        ),
      replace: ({ version }, value, options) =>
        cache.set(key, value, { ...options, ...observerOption, ...asSeen(version) }),
      revalue: ({ version }, value, options) =>
        cache.transact([{ op: 'replace', key, value, ifVersion: version }], {
          ...options,
          ...observerOption,
        }),
      touch: ({ version }, ttl, options) =>
        cache.touch(key, ttl, { ...options, ...observerOption, ifVersion: version }),
      hold: async ({ version }, { leaseMs, leaseUntil }, options) => {
        const condition = conditionOf(asSeen(version))
        const body = {
          op: 'set',
          value: placeholder(leaseUntil),
          condition,
          ttl: ttlOf({ ttl: leaseMs }),
        } as const
        return this.#operations.run(key, body, { ...options, ...observerOption }, this.#shown.conditional)
      },
      remove: async (version) => {
        const condition = conditionOf({ ifVersion: version })
        return this.#operations.runLast(
          key,
          { op: 'del', condition },
          observerOption,
          this.#shown.conditional,
        )
      },
    }
  }
}

/** Returns the condition that the key has not changed since it had this version; 0 if there was no entry. */
function asSeen(version: number): Pick<SetOptions, 'ifVersion' | 'ifAbsent'> {
  return version === 0 ? { ifAbsent: true } : { ifVersion: version }
}
