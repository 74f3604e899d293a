// Runs the operations of `getMany`, `setMany` and `delMany`, while keeping part of the client's in-flight limit free for other operations.
import { QuorateError } from '@quorate/protocol'
import { namedError } from '../api/named-error.ts'
import type { Key } from '../api/options.ts'
import { promiseTry } from '../api/promise-try.ts'
import type { UserOperations } from './user-operations.ts'

export interface ManyOperations<Item, Result> {
  /** Starts the operation for one item synchronously. */
  readonly start: (item: Item) => Promise<Result>
  /** Returns the result of an item whose operation has failed. If it throws, the whole call rejects, and starts no more operations. */
  readonly recover: (error: unknown, item: Item) => Result
  /** True if the operations carry values and need backpressure: they are then sent only as fast as their shards answer. */
  readonly isQueued?: boolean
  /** Returns the key that an item writes, so that no later write overtakes an item that has to wait. Reads have none. */
  readonly keyOf?: (item: Item) => Key
}

/**
 * Resolves with the results in item order. All operations have the same deadline. While the client is at half its in-flight limit, the next
 * operation waits for an earlier one to finish.
 */
export function runMany<Item, Result>(
  operations: Pick<UserOperations, 'isHalfFull' | 'openBatch' | 'inBatch' | 'closeBatch' | 'order'>,
  items: readonly Item[],
  { start, recover, isQueued = false, keyOf }: ManyOperations<Item, Result>,
): Promise<Result[]> {
  const batch = operations.openBatch(isQueued)
  return new Promise<Result[]>((resolve, reject) => {
    const results: Result[] = []
    let running = 0
    let hasFailed = false

    const ended = (index: number, result: Result): void => {
      results[index] = result
      running -= 1
      if (results.length < items.length) operations.inBatch(batch, startMore)
      else if (running === 0) resolve(results)
    }
    const failed = (index: number, error: unknown): void => {
      if (hasFailed) return
      try {
        ended(index, recover(error, items[index] as Item))
      } catch (fatal) {
        hasFailed = true
        reject(fatal)
      }
    }
    const startMore = (): void => {
      if (hasFailed) return
      // Always keep at least one operation running, because only a completion starts the next operation.
      while (results.length < items.length && (running === 0 || !operations.isHalfFull)) {
        const index = results.push(undefined as Result) - 1
        running += 1
        start(items[index] as Item).then(
          (result) => ended(index, result),
          (error: unknown) => failed(index, error),
        )
      }
    }

    if (items.length === 0) resolve(results)
    else operations.inBatch(batch, startMore)
    if (keyOf !== undefined && results.length < items.length)
      batch.reservation = operations.order.reserve(items.slice(results.length).map((item) => keyOf(item)))
  }).finally(() => operations.closeBatch(batch))
}

/** Writes each entry with backpressure, and resolves with a result or an error per key. */
export async function writeMany<K extends Key, Result>(
  operations: UserOperations,
  entries: readonly (readonly [K, unknown])[],
  write: (key: K, value: unknown) => Promise<Result>,
): Promise<Map<K, Result | QuorateError>> {
  const results = await runMany<readonly [K, unknown], Result | QuorateError>(operations, entries, {
    // An async function would keep a further promise and its frame in memory for each waiting entry.
    start: ([key, value]) => promiseTry(() => write(key, value)),
    recover: (error, [key]) => namedError(failureOfKey(error), 'setMany', key),
    isQueued: true,
    keyOf: ([key]) => key,
  })
  const byKey = new Map<K, Result | QuorateError>()
  entries.forEach(([key], index) => byKey.set(key, results[index] as Result | QuorateError))
  return byKey
}

/** Returns a `QuorateError` as the result for its key. Any other exception is a programming error, and rejects the whole call. */
export function failureOfKey(error: unknown): QuorateError {
  if (error instanceof QuorateError) return error
  throw error
}
