// What a client of the workload `locks` does in one turn.
import type { SeededRandom } from '../simulation/seeded-random.ts'

export interface LockPlan {
  readonly lock: string
  /** `handle`: `lock` and `release`. `callback`: `lock` with a function. */
  readonly form: 'handle' | 'callback' | 'lead'
  readonly ttl: number
  /** Missing: the client waits as long as it takes. `lead` has no timeout. */
  readonly timeout?: number
  /** The client aborts the call after this time, whether it waits or holds. */
  readonly abortAfterMs?: number
  readonly holdMs: number
  /** A careful holder examines its signal before each write, and stops. Any other holder writes on, and looks only at the end. */
  readonly isCareful: boolean
  /** The client crashes this long after it got the lock. */
  readonly crashAfterMs?: number
}

/** The shortest ttl loses its lock in every election, and the longest in only a few. */
const TTLS_MS = [1_000, 1_000, 1_000, 2_000, 4_000]
const FORMS = ['handle', 'handle', 'callback', 'callback', 'lead'] as const
/** Times of this range end before a grant, while it is in flight, and after it. */
const TIMEOUT_MS = [1, 1_000] as const
const TIMEOUT_PROBABILITY = 0.25
const ABORT_PROBABILITY = 0.15
const SHORT_HOLD_MS = [1, 300] as const
/** These holds need their renewals. */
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
