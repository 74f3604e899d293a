// Implements a keyspace's `clear` (docs/guide/client.md, "Clearing a keyspace").
//
// It also deletes and counts rate limits, invalidated entries and the entries of longer prefixes. Only a keyspace has `clear`, and its
// prefix is never empty.
import { isDataKind, limits, QuorateError, type RawClient, type ScannedKey } from '@quorate/protocol'
import type { Cache } from './api/cache.ts'
import type { Duration } from './api/duration.ts'
import type { OperationOptions } from './api/options.ts'

const ALL_SLOTS = [{ first: 0, last: limits.slots - 1 }]

/** Deletes the keys page by page, and resolves with the number of deleted entries. */
export async function clearKeys(
  cache: Pick<RawClient, 'scanKeys'> & Pick<Cache, 'delMany'>,
  prefix: Uint8Array,
  options: OperationOptions<Duration>,
  timeout: number,
): Promise<number> {
  const listing = { timeout, signal: options.signal }
  let count = 0
  let mayHaveDeleted = false
  try {
    for await (const page of cache.scanKeys({ prefix, slots: ALL_SLOTS }, limits.scanEntries, listing)) {
      // The key that equals the prefix is outside the keyspace, whose own keys are never empty.
      const listed = page.keys.filter((one) => one.key.length > prefix.length && isCleared(one))
      const results = await cache.delMany(
        listed.map(({ key }) => key),
        options,
      )
      let failure: QuorateError | undefined
      for (const { key, kind } of listed) {
        const result = results.get(key)
        if (result === true && kind !== 'placeholder') count += 1
        if (result instanceof QuorateError) failure ??= result
        mayHaveDeleted ||= result instanceof QuorateError ? result.outcome === 'unknown' : result === true
      }
      if (failure !== undefined) throw failure
    }
  } catch (error) {
    throw mayHaveDeleted && error instanceof QuorateError ? partlyCleared(error, count) : error
  }
  return count
}

/**
 * A placeholder is deleted so that its load, which may have read old data, is not stored. A lock stays, because the next waiter would start
 * while the holder is still working. Tag state stays, because entries outside the keyspace may depend on it.
 */
const isCleared = ({ kind }: ScannedKey): boolean => isDataKind(kind) || kind === 'placeholder'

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
