// Retries an attempt that conflicted with other clients' writes.
import { ErrorReply } from '@quorate/protocol'
import { CommandError } from '@quorate/redis-commands'

const TIMEOUT_MS = 5_000

/** Returned by an attempt that changed nothing and must be retried. */
export const CONFLICT: unique symbol = Symbol('conflict')

/** The code is ERR, because go-redis repeats a whole pipeline after TRYAGAIN. */
export const tryAgain: ErrorReply = new ErrorReply(
  'ERR TRYAGAIN: too many conflicting writes to the keys; nothing was done',
)

/**
 * Resolves with the first result other than `CONFLICT`. The timeout starts at the first conflict, because the first attempt may be slow if
 * it reads many keys one by one.
 * @throws CommandError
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
