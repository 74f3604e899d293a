// Validates the consistency options of a read and converts them to their wire format.
import type { RelaxedRead } from '@quorate/protocol'
import { argumentInvalid } from './argument-invalid.ts'
import { type Duration, durationMs } from './duration.ts'
import type { Consistency, ReadOptions } from './options.ts'

const lease = { consistency: 'lease' } as const

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedConsistency(
  consistency: Consistency | undefined,
  otherwise: Consistency,
): Consistency {
  if (consistency === undefined) return otherwise
  if (consistency === 'linearizable' || consistency === 'lease' || consistency === 'stale') return consistency
  throw argumentInvalid(`consistency must be "linearizable", "lease" or "stale", got ${String(consistency)}`)
}

/**
 * Returns the wire options of a lease or stale read, or null for a linearizable read. `defaultConsistency` is the client's or keyspace's
 * setting.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function relaxedReadOf(
  { consistency: given, maxAge }: ReadOptions<Duration>,
  defaultConsistency: Consistency,
): RelaxedRead | null {
  const consistency = checkedConsistency(given, defaultConsistency)
  if (consistency === 'stale')
    return { consistency, maxAge: maxAge === undefined ? null : checkedAge(maxAge) }
  if (maxAge !== undefined) throw argumentInvalid('maxAge requires consistency "stale"')
  return consistency === 'lease' ? lease : null
}

function checkedAge(maxAge: Duration): number {
  const ms = durationMs(maxAge, 'maxAge')
  // `+ 0` turns -0 into 0, because the wire format cannot represent -0.
  if (ms >= 0 && ms <= Number.MAX_SAFE_INTEGER) return ms + 0
  throw argumentInvalid(`maxAge must be 0 to ${Number.MAX_SAFE_INTEGER} ms, got ${String(maxAge)}`)
}
