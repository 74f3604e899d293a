/** An invariant of this package is broken. That is a programming mistake, never bad data, and it stops this replica. */
export class BrokenInvariantError extends Error {
  override readonly name = 'BrokenInvariantError'
}

/**
 * Throws if the condition is false, also in production: a wrong replica is worse than a stopped one. Callers build the message on every
 * call, so hot code uses `if (...) broken(...)`.
 */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) failInvariant(message)
}

export function failInvariant(message: string): never {
  throw new BrokenInvariantError(message)
}

/** Ends a switch over a closed union: the compiler reports a missing member. */
export function unreachable(value: never): never {
  throw new BrokenInvariantError(`unreachable: unexpected value ${JSON.stringify(value)}`)
}
