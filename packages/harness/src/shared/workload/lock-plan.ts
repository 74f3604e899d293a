// The random plan for one cycle of a client in the `locks` workload.
import type { SeededRandom } from '../seeded-random.ts'

export interface LockPlan {
  readonly lock: string
  /** The API to use: `handle` calls `lock` and `release`, and `callback` passes a function to `lock`. */
  readonly form: 'handle' | 'callback' | 'lead'
  readonly ttl: number
  /** If absent, the client waits indefinitely. `lead` has no timeout. */
  readonly timeout?: number
  /** The client aborts the call after this time, whether it is still waiting or already holds the lock. */
  readonly abortAfterMs?: number
  readonly holdMs: number
  /**
   * If true, the holder checks its abort signal before each write and stops once aborted. Otherwise it keeps writing and checks only at the
   * end.
   */
  readonly isCareful: boolean
  /** The client crashes this long after it got the lock. */
  readonly crashAfterMs?: number
}

/** With the shortest TTL, a holder loses its lock in every leader election. With the longest, it rarely does. */
const TTLS_MS = [1_000, 1_000, 1_000, 2_000, 4_000]
const FORMS = ['handle', 'handle', 'callback', 'callback', 'lead'] as const
/** Timeouts in this range can fire before, during or after the grant of the lock. */
const TIMEOUT_MS = [1, 1_000] as const
const TIMEOUT_PROBABILITY = 0.25
const ABORT_PROBABILITY = 0.15
const SHORT_HOLD_MS = [1, 300] as const
/** Long holds exercise lock renewal. */
const LONG_HOLD_PROBABILITY = 0.06
const LONG_HOLD_MS = [300, 1_500] as const
const CRASH_PROBABILITY = 0.02

export function drawLockPlan(locks: readonly string[], random: SeededRandom): LockPlan {
  const holdMs = random.chance(LONG_HOLD_PROBABILITY)
    ? random.wholeBetween(...LONG_HOLD_MS)
    : random.wholeOfAnyScale(...SHORT_HOLD_MS)
  return {
    lock: random.pick(locks),
    form: random.pick(FORMS),
    ttl: random.pick(TTLS_MS),
    holdMs,
    isCareful: random.chance(0.5),
    ...(random.chance(TIMEOUT_PROBABILITY) && { timeout: random.wholeOfAnyScale(...TIMEOUT_MS) }),
    ...(random.chance(ABORT_PROBABILITY) && { abortAfterMs: random.wholeOfAnyScale(...TIMEOUT_MS) }),
    ...(random.chance(CRASH_PROBABILITY) && { crashAfterMs: random.between(0, holdMs) }),
  }
}
