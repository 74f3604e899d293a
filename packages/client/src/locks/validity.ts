// How long a holder may assume that it still has its lock (docs/correctness.md, rule 30).
import { limits } from '@quorate/protocol'
import type { SendTime } from '../near/near-lease.ts'
import type { ClientRuntime } from '../runtime.ts'

/** Returns how long a confirmed request guarantees that the lock is held, in ms from the request's send time. */
export const validityMsOf = (ttl: number): number => ttl / limits.lockClockRatio

/**
 * Returns the time in ms since a request was sent. Uses the clock that has advanced more, because the monotonic clock stops while the
 * machine sleeps and the wall clock can be set back.
 */
export const ageOf = ({ sentAt, sentAtWall }: SendTime, clock: ClientRuntime['clock']): number =>
  Math.max(clock.monotonicMs() - sentAt, clock.wallMs() - sentAtWall)
