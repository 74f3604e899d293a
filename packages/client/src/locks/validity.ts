// For how long a holder may believe in its lock (docs/correctness.md, rule 30).
import { limits } from '@quorate/protocol'
import type { SendTime } from '../near/near-lease.ts'
import type { ClientRuntime } from '../runtime.ts'

/** Returns for how long a confirmed question proves that the lock is held, ms from its sending. */
export const validityMsOf = (ttl: number): number => ttl / limits.lockClockRatio

/**
 * Returns the ms since a question left. The clock that has run further counts: the monotonic clock stands still while a machine sleeps, and the
 * wall clock can be set back.
 */
export const ageOf = ({ sentAt, sentAtWall }: SendTime, clock: ClientRuntime['clock']): number =>
  Math.max(clock.monotonicMs() - sentAt, clock.wallMs() - sentAtWall)
