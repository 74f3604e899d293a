// Keeps the INCRs of a series in order when one of them overflows 2^53 and continues as a program (docs/internals/redis-port.md, "Order").
// A shard applies the rest of a series even then, so a smaller or opposite step would succeed and overtake the failed one (rule 33).
import { addIntegers } from '@quorate/commands'
import type { RawWrite, Result } from '@quorate/protocol'

/** The INCRs at the end of a series, of which the first adds all steps and the others add 0. */
export interface SummedSteps {
  /** The index of the first INCR in the series. */
  readonly from: number
  /** The sum of the steps up to each INCR. */
  readonly sums: readonly number[]
}

/** Returns true if a step of `next` overflows whenever a step of `last` has just overflowed. A step of 0 never overflows. */
const overflowsToo = (last: number, next: number): boolean =>
  last === 0 || (last > 0 ? next >= last : next <= last)

export const stepOf = ({ command }: RawWrite): number => (command.op === 'incr' ? command.by : 0)

/**
 * Rewrites the INCRs at the end of a series so that they succeed or fail together. Each remains a write with its own version and events.
 * Returns null, and changes nothing, if no INCR can succeed after one that overflows. Every sum of the first steps must be a safe integer.
 */
export function sumSteps(writes: RawWrite[]): SummedSteps | null {
  if (writes.every((write, at) => at === 0 || overflowsToo(stepOf(writes[at - 1] ?? write), stepOf(write))))
    return null
  const from = writes.findIndex(({ command }) => command.op === 'incr')
  const counts = writes.splice(from)
  let total = 0
  const sums = counts.map((write) => (total += stepOf(write)))
  writes.push(
    ...counts.map(({ key }, at): RawWrite => ({ key, command: { op: 'incr', by: at === 0 ? total : 0 } })),
  )
  return { from, sums }
}

/** Returns the reply that the write at this index would have had by itself, or null if the write is no summed INCR. */
export function summedReplyOf(
  { from, sums }: SummedSteps,
  at: number,
  result: Result | undefined,
): number | bigint | null {
  if (result?.type !== 'counted') return null
  return addIntegers(result.integer - (sums.at(-1) ?? 0), sums[at - from] ?? 0)
}
