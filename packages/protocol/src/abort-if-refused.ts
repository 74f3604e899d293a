// Lets the Redis port give up a write for which its shard has no room, without making the outcome of the write unknown.

/**
 * As the reason of an `AbortSignal`, this ends an operation only while no attempt is open: at once, or at the next `OVERLOADED`. An attempt
 * that the shard has accepted gets its answer.
 */
export const ABORT_IF_REFUSED: unique symbol = Symbol('abort if refused')
