// Implements a keyspace's `clear` (docs/guide/client.md, "Clearing a keyspace").
//
// It also deletes rate limits, invalidated entries and the entries of longer prefixes. Only a keyspace has `clear`, and its
// prefix is never empty.
import {
  deletePrefix,
  type KeyDeletion,
  QuorateError,
  type RawClient,
  withoutDatabase,
} from '@quorate/protocol'
import type { Duration } from './api/duration.ts'
import { keyBytes } from './api/key.ts'
import { checkedTimeout, type OperationOptions } from './api/options.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import { flushDatabase } from './database/flush.ts'
import { afterEarlier } from './after-earlier.ts'

type KeyDeleter = Pick<RawClient, 'scanKeys'> & {
  delMany(keys: Uint8Array[], options: OperationOptions<Duration>): ReturnType<KeyDeletion['delMany']>
}

/** Resolves with the number of deleted entries. */
export async function clear(
  deps: QuorateCacheOptions,
  cache: KeyDeleter,
  prefix: string,
  options: OperationOptions<Duration>,
): Promise<number> {
  const { database, timeoutMs, clientOperations } = deps
  const { order } = clientOperations
  const bytes = keyBytes(prefix)
  const step = { timeout: checkedTimeout(options.timeout, timeoutMs), signal: options.signal }
  const writes = order.afterWritesUnder(bytes)
  if (database?.prefix !== prefix)
    return afterEarlier(deps, writes, options, () => clearKeys(cache, bytes, options, step.timeout))
  // A flush takes no place in the queues of the keys, so it also has to wait for their reads itself.
  const calls =
    writes?.then(async () => order.afterReadsUnder(bytes) ?? undefined) ?? order.afterReadsUnder(bytes)
  const flushed = await afterEarlier(deps, calls, options, () => flushDatabase(deps, database.stored, step))
  return flushed ?? clearKeys(cache, bytes, options, step.timeout)
}

async function clearKeys(
  cache: KeyDeleter,
  prefix: Uint8Array,
  options: OperationOptions<Duration>,
  timeout: number,
): Promise<number> {
  let count = 0
  try {
    await deletePrefix(prefix, {
      cache,
      listing: { timeout, signal: options.signal },
      // The key that equals the prefix is outside the keyspace, whose own keys are never empty. A Redis client may have an empty key.
      includes: (key) => key.length > prefix.length || withoutDatabase(key).length === 0,
      delMany: (keys) => cache.delMany(keys, options),
      onDeleted: () => void (count += 1),
    })
  } catch (error) {
    const isPartial = error instanceof QuorateError && (count > 0 || error.outcome === 'unknown')
    throw isPartial ? partlyCleared(error, count) : error
  }
  return count
}

const partlyCleared = (error: QuorateError, count: number): QuorateError =>
  new QuorateError(
    error.code,
    'unknown',
    `clear stopped after deleting ${count} of the entries: ${error.message}`,
    {
      cause: error,
      hint: 'repeat the call',
    },
  )
