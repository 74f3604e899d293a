// Lets the Redis port abort a write to an overloaded shard without making the write's outcome unknown.

/**
 * An `AbortSignal` reason that aborts an operation only when no attempt can still take effect: either immediately, or at the next
 * `OVERLOADED`. An attempt that the shard has accepted still gets its answer.
 */
export const ABORT_IF_REFUSED: unique symbol = Symbol('abort if refused')
