// Lets Quorate's adapters and its Redis port keep their own reads out of the hit rate (`protocol/src/values/read-outcome.ts`).
import type { ReadOutcome } from '@quorate/protocol'

export interface Recounting {
  recountRead(counted: ReadOutcome, actual: ReadOutcome): void
}

/**
 * Says that a finished read, which counted as `counted`, was `actual` for the application. It cannot turn another outcome into a hit, and
 * does nothing for a cache that is not a client.
 * @internal
 */
export function recountRead(cache: object, counted: ReadOutcome, actual: ReadOutcome): void {
  ;(cache as Partial<Recounting>).recountRead?.(counted, actual)
}

/**
 * Resolves like `read`, which is a `get` or `getEntry` of this cache, and takes that read out of the hit rate.
 * @internal
 */
export async function uncounted<T>(cache: object, read: Promise<T>): Promise<T> {
  const found = await read
  recountRead(cache, found === undefined ? 'miss' : 'hit', 'nothing')
  return found
}
