// Lets the Redis port abort a write to an overloaded shard without making the write's outcome unknown.

/**
 * An `AbortSignal` reason that aborts an operation only when none of its attempts can still take effect. If an attempt is in flight, the
 * abort waits for the next `OVERLOADED` refusal. An attempt that the shard has accepted still gets its answer.
 */
export const ABORT_IF_REFUSED: unique symbol = Symbol('abort if refused')
