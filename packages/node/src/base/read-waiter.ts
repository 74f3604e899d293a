// Says whether anybody still waits for a read (docs/correctness.md, rule 54).

/** The client behind a read. The node's own reads have none, and are always wanted. */
export interface ReadWaiter {
  /** The same object for all requests of a connection. `now` returns the node's monotonic time in ms. */
  readonly connection: { readonly isClosed: boolean; now(): number }
  /** When the request arrived, before any wait in the fair queue. Monotonic time in ms. */
  readonly arrivedAt: number
  /** How long the client waits from then on. It is undefined for a write, and for a client up to 0.8.0. */
  readonly remainingMs: number | undefined
}

/**
 * A read is late after this fraction of its time. In the order of arrival, an overloaded queue would start every read just before its
 * deadline, and no answer would arrive in time. The last quarter is left for the read itself and for the way back.
 */
export const LATE_FRACTION = 0.75

/** A caller that checks many reads can pass the time, to read the clock only once. */
export function isAbandoned(waiter: ReadWaiter | undefined, now?: number): boolean {
  return waiter !== undefined && (waiter.connection.isClosed || hasUsed(1, waiter, now))
}

export const isLate = (waiter: ReadWaiter | undefined): boolean =>
  waiter !== undefined && hasUsed(LATE_FRACTION, waiter)

function hasUsed(
  fraction: number,
  { connection, arrivedAt, remainingMs }: ReadWaiter,
  now?: number,
): boolean {
  return remainingMs !== undefined && (now ?? connection.now()) - arrivedAt > fraction * remainingMs
}
