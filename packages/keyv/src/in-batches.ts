// Splits calls with very many keys into batches, so that they do not exhaust the client's limit of 100,000 operations in flight.

/** Enough to keep all shards busy. Each key needs up to two concurrent operations. */
export const BATCH_KEYS = 2_000

/** Calls `run` on each batch of items in sequence and resolves with all results. Stops at the first failure. */
export async function inBatches<Item, Result>(
  items: readonly Item[],
  run: (slice: Item[]) => Promise<Result[]>,
): Promise<Result[]> {
  const results: Result[][] = []
  for (let at = 0; at < items.length; at += BATCH_KEYS)
    results.push(await run(items.slice(at, at + BATCH_KEYS)))
  return results.flat()
}

/**
 * Calls `run` for every item, even after a failure. Once all calls have settled, resolves with their results or rejects with the first
 * failure.
 */
export async function eachInBatches<Item, Result>(
  items: readonly Item[],
  run: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results = await inBatches(items, (slice) => Promise.allSettled(slice.map((item) => run(item))))
  return results.map((result) => {
    if (result.status === 'rejected') throw result.reason
    return result.value
  })
}
