// The options and the result of `limit` (docs/guide/rate-limits.md).
import { type CommandBody, limits, QuorateError, type Result } from '@quorate/protocol'
import { LIMIT_AWAY_RESET_MS } from '../limits.ts'
import { argumentInvalid } from './argument-invalid.ts'
import { checkedDuration, type Duration } from './duration.ts'
import type { OperationOptions } from './options.ts'

/** Options of `limit`. */
export interface LimitOptions extends OperationOptions<Duration> {
  /** The highest total cost that is allowed within any window. An integer of 0 or more. */
  readonly max: number
  /** How long an allowed call counts against `max`, in ms or as text such as `'1m'`. */
  readonly window: Duration
  /** How much of `max` this call uses, as an integer. Default 1. A cost of 0 is always allowed, and only reports what remains. */
  readonly cost?: number | undefined
  /**
   * What to do if the cluster does not answer or refuses writes: `fail` (default) rejects like any other operation, and `allow` and `refuse`
   * resolve with `away: true`. The call first waits for its `timeout`, except during a known outage.
   */
  readonly whenAway?: 'fail' | 'allow' | 'refuse' | undefined
}

/** The result of `limit`. */
export interface LimitResult {
  /** Whether the call was within the limit. A refused call is not counted. */
  readonly allowed: boolean
  /** How much of `max` is left after this call. */
  readonly remaining: number
  /**
   * After a refusal, the ms until the same cost fits; one window if the cost exceeds `max`. Otherwise the ms until `remaining` next grows,
   * or 0 if it equals `max`.
   */
  readonly resetMs: number
  /**
   * Present only if `whenAway` decided instead of the cluster. The call was then not counted, unless only its answer was lost. `remaining`
   * is 0, and `resetMs` is at most a second.
   */
  readonly away?: true
}

type LimitCommand = Extract<CommandBody, { op: 'limit' }>

/** Checks the options, and returns their command. @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function limitCommand(options: LimitOptions | undefined): LimitCommand {
  if (options === undefined) throw argumentInvalid('limit needs options, such as { max: 100, window: "1m" }')
  const { max, window, cost = 1 } = options
  return {
    op: 'limit',
    max: checkedAmount(max, 'max'),
    windowMs: checkedDuration(window, 'window', 1, limits.ttlMs),
    cost: checkedAmount(cost, 'cost'),
  }
}

/** Converts the shard's answer. @throws QuorateError `VALUE_INVALID`, `not-done`. */
export function limitResultOf({ result }: { readonly result: Result }): LimitResult {
  if (result.type === 'limited')
    return { allowed: result.allowed, remaining: result.remaining, resetMs: result.resetMs }
  throw new QuorateError('VALUE_INVALID', 'not-done', 'the key holds a value that is not a rate limit', {
    hint: 'give the rate limit a key of its own, or delete the key',
  })
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedWhenAway(whenAway: unknown = 'fail'): 'fail' | 'allow' | 'refuse' {
  if (whenAway === 'fail' || whenAway === 'allow' || whenAway === 'refuse') return whenAway
  throw argumentInvalid(`whenAway must be "fail", "allow" or "refuse", got ${String(whenAway)}`)
}

/** Decides without the cluster. As with the cluster, a cost of 0 is always allowed, and a cost above `max` is always refused. */
export function awayResultOf(
  { max, windowMs, cost }: LimitCommand,
  whenAway: 'allow' | 'refuse',
): LimitResult {
  const allowed = cost === 0 || (whenAway === 'allow' && cost <= max)
  return { allowed, remaining: 0, resetMs: Math.min(windowMs, LIMIT_AWAY_RESET_MS), away: true }
}

function checkedAmount(amount: unknown, name: string): number {
  // `+ 0` turns -0 into 0, because the wire format cannot represent -0.
  if (typeof amount === 'number' && Number.isSafeInteger(amount) && amount >= 0) return amount + 0
  const shown = typeof amount === 'number' ? amount : typeof amount
  throw argumentInvalid(`${name} must be a safe integer of 0 or more, got ${shown}`)
}
