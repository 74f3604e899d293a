// Says whether anybody still waits for a read (docs/correctness.md, rule 54).
import type { LatePolicy, LateRule } from '@quorate/runtime'

/** The client behind a read. The node's own reads have none, and are always wanted. */
export interface ReadWaiter {
  /** The same object for all requests of a connection. `now` returns the node's monotonic time in ms. */
  readonly connection: { readonly isClosed: boolean; now(): number }
  /** When the request arrived, before any wait in the fair queue. Monotonic time in ms. */
  readonly arrivedAt: number
  /** How long the client waits from then on. It is undefined for a write, and for a client that does not say. */
  readonly remainingMs: number | undefined
}

/** A caller that checks many reads can pass the time, to read the clock only once. */
export function isAbandoned(waiter: ReadWaiter | undefined, now?: number): boolean {
  if (waiter === undefined) return false
  const { connection, arrivedAt, remainingMs } = waiter
  return (
    connection.isClosed || (remainingMs !== undefined && (now ?? connection.now()) - arrivedAt > remainingMs)
  )
}

/** Applies a queue's rule to a read whose turn has come. The result is `expired` exactly if the read is abandoned. */
export function judgeRead<Policy extends LatePolicy>(
  rule: LateRule<Policy>,
  waiter: ReadWaiter | undefined,
): 'start' | 'expired' | Policy {
  if (waiter?.connection.isClosed === true) return 'expired'
  if (waiter?.remainingMs === undefined) return 'start'
  return rule.judge(waiter.connection.now() - waiter.arrivedAt, waiter.remainingMs)
}
