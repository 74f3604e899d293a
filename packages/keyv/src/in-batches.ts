// Keeps a call with very many keys from using up the 100,000 operations that a client allows in flight.

/** Enough to keep all shards busy. A key takes up to two operations at a time. */
export const BATCH_KEYS = 2_000

/** Calls `run` for one slice of the items after the other, and resolves with all results. The first failure ends it. */
export async function inBatches<Item, Result>(
  items: readonly Item[],
  run: (slice: Item[]) => Promise<Result[]>,
): Promise<Result[]> {
  const results: Result[][] = []
  for (let at = 0; at < items.length; at += BATCH_KEYS)
    results.push(await run(items.slice(at, at + BATCH_KEYS)))
  return results.flat()
}

/** Calls `run` for every item, also after a failure. Resolves with all results, or rejects with the first failure when all have ended. */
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
