// Splits commands about very many keys into parts. All keys at once would keep the node from its other work, and the last ones would wait
// until their deadline.

/** Keys that are asked for, or changed, at a time. */
const BATCH = 1_000

/** Runs `run` for one part after the other. Resolves with all its results, in their order. */
export async function inBatches<One, Result>(
  all: readonly One[],
  run: (some: readonly One[]) => Promise<readonly Result[]>,
): Promise<Result[]> {
  const results: Result[] = []
  for (let at = 0; at < all.length; at += BATCH)
    for (const one of await run(all.slice(at, at + BATCH))) results.push(one)
  return results
}

/** Runs `run` for each group, and for as many at a time as have about `itemsMax` items together. */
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
