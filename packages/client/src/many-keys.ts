// Implements `getMany` and `delMany`, which run one operation per key within one timeout.
import { type AbortOption, IS_ABORTED, QuorateError } from '@quorate/protocol'
import type { Duration } from './api/duration.ts'
import { borrowKeyBytes } from './api/key.ts'
import { distinctKeys } from './api/lists.ts'
import { namedError } from './api/named-error.ts'
import { checkedTimeout, type GetManyOptions, type Key, type OperationOptions } from './api/options.ts'
import { checkedOnUnreadable, reportUnreadable, withKey } from './api/unreadable.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import { failureOfKey, runMany } from './dispatch/run-many.ts'
import type { UserOperations } from './dispatch/user-operations.ts'

export async function getMany<V, K extends Key>(
  operations: UserOperations,
  keys: Iterable<K>,
  options: GetManyOptions<Duration>,
  get: (key: K) => Promise<V | undefined>,
): Promise<Map<K, V>> {
  const wanted = distinctKeys(keys)
  const onUnreadable = checkedOnUnreadable(options)
  // Validate all keys before starting any read.
  for (const key of wanted) borrowKeyBytes(key)
  const values = await runMany(operations, wanted, {
    start: get,
    recover: (error, key) => {
      if (!(error instanceof QuorateError) || !['VALUE_INVALID', 'WRONG_TYPE'].includes(error.code))
        throw namedError(error, 'getMany', key)
      reportUnreadable(withKey(error, key), 'getMany', key, onUnreadable)
      return undefined
    },
  })
  const hits = new Map<K, V>()
  for (const [index, key] of wanted.entries()) {
    const value = values[index]
    if (value !== undefined) hits.set(key, value)
  }
  return hits
}

export async function delMany<K extends Key>(
  { clientOperations, timeoutMs }: QuorateCacheOptions,
  keys: Iterable<K>,
  options: OperationOptions<Duration> & AbortOption,
  del: (key: K, options: OperationOptions<Duration>) => Promise<boolean>,
): Promise<Map<K, boolean | QuorateError>> {
  const { timeout, signal, observer, [IS_ABORTED]: isAborted } = options
  const each = {
    ...(timeout === undefined ? {} : { timeout: checkedTimeout(timeout, timeoutMs) }),
    ...(signal === undefined ? {} : { signal }),
    ...(observer === undefined ? {} : { observer }),
    ...(isAborted === undefined ? {} : { [IS_ABORTED]: isAborted }),
  }
  const results = await runMany<K, [K, boolean | QuorateError]>(clientOperations, distinctKeys(keys), {
    start: async (key) => [key, await del(key, each)],
    recover: (error, key) => [key, namedError(failureOfKey(error), 'delMany', key)],
    keyOf: (key) => key,
  })
  return new Map(results)
}
