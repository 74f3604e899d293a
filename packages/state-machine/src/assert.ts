/** Thrown when an invariant of this package is violated. The cause is always a bug, never bad data, and the replica stops. */
export class BrokenInvariantError extends Error {
  override readonly name = 'BrokenInvariantError'
}

/**
 * Throws if the condition is false, even in production, because an incorrect replica is worse than a stopped replica. The message is built
 * on every call, so hot paths use `if (...) failInvariant(...)` instead.
 */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) failInvariant(message)
}

export function failInvariant(message: string): never {
  throw new BrokenInvariantError(message)
}

/** The default case of an exhaustive switch. It makes the compiler report any unhandled member of the union. */
export function unreachable(value: never): never {
  throw new BrokenInvariantError(`unreachable: unexpected value ${JSON.stringify(value)}`)
}
