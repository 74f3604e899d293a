// Splits commands with very many keys into batches. Processing all keys at once would starve the node's other work, and the last keys would
// time out.
import type { TimeSlice } from '../state/time-slice.ts'

/** The number of keys that are read or written per batch. */
const BATCH = 1_000
/** Starting this many calls takes up to 10 ms before V8 has optimized the code. */
const CALLS_PER_CHECK = 128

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
  slice: TimeSlice,
  groups: Iterable<Group>,
  itemsMax: number,
  run: (group: Group) => Promise<void>,
): Promise<void> {
  const batch: Group[] = []
  let items = 0
  for (const group of groups) {
    batch.push(group)
    items += group.length
    if (items < itemsMax) continue
    await startInSlices(slice, batch.splice(0), run)
    items = 0
  }
  await startInSlices(slice, batch, run)
}

/** Like `Promise.all(items.map(start))`, but yields to the event loop whenever the time slice is over. */
export const startInSlices = <Item, Result>(
  slice: TimeSlice,
  items: readonly Item[],
  start: (item: Item) => Promise<Result>,
): Promise<Result[]> =>
  items.length <= CALLS_PER_CHECK
    ? Promise.all(items.map(start))
    : startInSteps(items, CALLS_PER_CHECK, () => slice.yieldIfOver(), start)

/** Starts `count` calls at a time. A step waits for `pause`, but not for the earlier calls, so the steps add no round trips. */
export async function startInSteps<Item, Result>(
  items: readonly Item[],
  count: number,
  pause: () => Promise<unknown>,
  start: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const steps: Promise<Result[]>[] = []
  for (let at = 0; at < items.length; at += count) {
    if (at > 0) await pause()
    const step = Promise.all(items.slice(at, at + count).map(start))
    // A rejection during a pause would otherwise count as unhandled, and end the process.
    step.catch(() => undefined)
    steps.push(step)
  }
  return (await Promise.all(steps)).flat()
}
