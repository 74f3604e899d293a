// Splits commands with very many keys into batches. Processing all keys at once would starve the node's other work, and the last keys would
// time out.

/** The number of keys that are read or written per batch. */
const BATCH = 1_000

/** Calls `run` on one batch at a time. Resolves with all results, in order. */
export async function inBatches<One, Result>(
  all: readonly One[],
  run: (some: readonly One[]) => Promise<readonly Result[]>,
): Promise<Result[]> {
  const results: Result[] = []
  for (let at = 0; at < all.length; at += BATCH)
    for (const one of await run(all.slice(at, at + BATCH))) results.push(one)
  return results
}

/** Calls `run` for each group. Groups run concurrently, up to a total of about `itemsMax` items at a time. */
export async function forEachGroup<Group extends readonly unknown[]>(
  groups: Iterable<Group>,
  itemsMax: number,
  run: (group: Group) => Promise<void>,
): Promise<void> {
  const running: Promise<void>[] = []
  let items = 0
  for (const group of groups) {
    running.push(run(group))
    items += group.length
    if (items < itemsMax) continue
    await Promise.all(running.splice(0))
    items = 0
  }
  await Promise.all(running)
}
