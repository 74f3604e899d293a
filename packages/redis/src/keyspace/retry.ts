// Repeats an attempt that other clients have disturbed by writing its keys.
import { CommandError } from '../commands/arguments.ts'
import { ErrorReply } from '../protocol/reply.ts'

const TIMEOUT_MS = 5_000

/** The result of an attempt that has changed nothing, and has to be repeated. */
export const CONFLICT: unique symbol = Symbol('conflict')

export const tryAgain: ErrorReply = new ErrorReply('TRYAGAIN too many conflicting writes to the keys')

/**
 * Resolves with the first result that is no conflict. The time counts from the first conflict, because the first attempt may read many keys
 * one by one.
 * @throws Refused
 */
export async function retryOnConflict<Result>(
  now: () => number,
  attempt: (conflicts: number) => Promise<Result | typeof CONFLICT>,
): Promise<Result> {
  let endsAt = Infinity
  for (let conflicts = 0; now() < endsAt; conflicts += 1) {
    const result = await attempt(conflicts)
    if (result !== CONFLICT) return result
    if (conflicts === 0) endsAt = now() + TIMEOUT_MS
  }
  throw new CommandError(tryAgain)
}
