// Starts the calls for very many keys in steps. Starting all keys at once would starve the node's other work, and the last keys would
// time out.
import type { TimeSlice } from '../state/time-slice.ts'

/** Starting this many calls takes up to 10 ms before V8 has optimized the code. */
const CALLS_PER_CHECK = 128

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
