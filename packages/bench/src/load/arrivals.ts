// The times at which a load with a fixed rate starts its operations.
import { xorshift32 } from './keys.ts'

/**
 * Returns a function that draws the time until the next operation, in ms. The times are those of a Poisson process, like the requests of
 * independent users. Equal gaps would never let two operations meet.
 */
export function randomGaps(perSecond: number, seed: number): () => number {
  const draw = xorshift32(seed)
  return () => (-Math.log(1 - draw() / 2 ** 32) * 1_000) / perSecond
}
