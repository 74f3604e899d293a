// The options of `getOrSet`, and their validation.
import { limits } from '@quorate/protocol'
import {
  FILL_AWAY_FRACTION,
  FILL_KEEP_MS_MAX,
  FILL_LEASE_MS,
  FILL_LEASE_MS_MAX,
  FILL_LEASE_FRACTION,
  FILL_TIMEOUT_DIVISOR,
} from '../limits.ts'
import { argumentInvalid } from './argument-invalid.ts'
import { type Duration, checkedDuration } from './duration.ts'
import { checkedFlag, type OperationOptions, type TtlOption } from './options.ts'
import { checkedTtl, ttlOf } from './ttl.ts'

/** Options of `getOrSet`. */
export interface GetOrSetOptions<Time extends Duration = number>
  extends OperationOptions<Time>, TtlOption<Time> {
  /**
   * How long a value is still served after its `ttl`, in ms, while one client reloads it in the background. If that loader returns
   * undefined, the old value is deleted. If the loader fails, the client emits `error` and the old value stays until this time is over.
   * Your `signal` does not abort the reload. If you also write the key with `set`, give it a `ttl` that is the sum of both times. Default:
   * an expired value is not served.
   */
  readonly staleWhileRevalidate?: Time | undefined
  /**
   * How long a value is still served after its `ttl` if its reload fails, in ms. A call waits for the reload. If the loader throws, or has
   * not ended after nine tenths of the `timeout`, the call reads the key again, returns the old value, and the client emits `error`. This
   * includes a softly invalidated value, but never one that was deleted or invalidated otherwise. With both options, both times count from
   * the `ttl`. Default: the call fails.
   *
   * Add `keepLoading` if the loader can outlast the `timeout`, or the old value may never be replaced.
   */
  readonly staleIfError?: Time | undefined
  /**
   * How long a load may take before another client loads instead, in ms up to 60,000. The value of a slower loader is not stored, and none
   * is if acquiring the lease alone takes longer. Default: the lease is renewed while any caller in this process waits for
   * the value; if the process dies, other clients load after two fifths of the `timeout`, at most 2 s.
   */
  readonly lease?: Time | undefined
  /**
   * What to do while the cluster is slow, does not answer or refuses writes.
   *
   * - `load` (default): run the loader anyway, after `awayAfter`, or at once during a known outage. Its value is returned but not stored.
   * The same happens if another caller's load has ended without a value, or has run for a whole `timeout`. The callers of a key in this
   * process share a load that starts after their calls, and up to ten such loads overlap.
   * - `fail`: reject like any other operation. Use this for a loader that must not run in two processes at once.
   */
  readonly whenAway?: WhenAway | undefined
  /**
   * How long the call waits for the cluster before it runs the loader without it, and again for the write of the value, in ms. Nothing is
   * cached while two round trips take longer. Not with `whenAway: 'fail'`. Default: 45 % of the `timeout`, and a third for one request.
   */
  readonly awayAfter?: Time | undefined
  /** The read consistency. With `lease`, the near cache can serve a hit. Default: `lease` if the keyspace or client uses it. */
  readonly consistency?: 'linearizable' | 'lease' | undefined
  /** Invalidating any of these tags ends the entry. An untagged value at the key is a miss. The loader adds more with `tag`, and by its reads. */
  readonly tags?: readonly string[] | undefined
  /**
   * How long after its start the loader may go on although its callers have timed out or aborted, in ms up to an hour. Its value is then
   * stored for later calls. `close` still aborts it. Default: the loader is aborted when its last caller gives up.
   */
  readonly keepLoading?: Time | undefined
  /** Pass `true` to store a value above 1 MiB. Default: the value is returned, but not stored. */
  readonly allowLarge?: boolean | undefined
}

/** What a `getOrSet` does while the cluster does not answer. */
export type WhenAway = 'load' | 'fail'

/**
 * Where the value of a `getOrSet` came from:
 * - `hit`: from the call's first read.
 * - `stale`: from an old entry, with `staleWhileRevalidate` or `staleIfError`.
 * - `waited`: from another caller's load.
 * - `loaded`: from the call's loader, and it was stored.
 * - `not-stored`: from the call's loader, and it was not stored before the call ended.
 */
export type GetOrSetOutcome = 'hit' | 'stale' | 'waited' | 'loaded' | 'not-stored'

/** The argument of a {@link Loader}. */
export interface LoaderContext {
  /**
   * Aborts when no caller in this process waits for the value any more, because of a deadline, an abort or `close`. It also aborts after 20
   * s, unless a caller has a longer `timeout`. `keepLoading` postpones both.
   */
  readonly signal: AbortSignal
}

/** The argument with which `getOrSet` calls its loader. */
export interface LoadContext extends LoaderContext {
  /** Adds tags to the value. Invalidations since the start of the load count. Beyond the limits of tags, the value is not stored. */
  readonly tag: (...tags: (string | readonly string[])[]) => void
  /** Replaces the call's `ttl` for this value. With 0 or less, the value is returned but not stored. */
  readonly setTtl: (ttl: Duration) => void
}

/**
 * Loads a value from its source. Return undefined if there is no value; nothing is stored then. To use `tag` or `setTtl`, declare the
 * loader as a `Loader<V, LoadContext>`.
 */
export type Loader<V, Context extends LoaderContext = LoaderContext> = (
  context: Context,
) => V | PromiseLike<V>

/** The validated timing settings of one `getOrSet` call. */
export interface FillTimes {
  readonly timeoutMs: number
  readonly leaseMs: number
  /** Whether the loader runs even if the cluster does not respond. */
  readonly loadsIfUnavailable: boolean
  /** The timeout of each request to the cluster, in ms. */
  readonly requestTimeoutMs: number
  /** How long the call waits for the cluster before its loader starts, and for the write afterwards. Infinity if it may not do without. */
  readonly awayAfterMs: number
  /** Whether the lease is renewed while the loader runs. */
  readonly isRenewed: boolean
  /** The ttl to write the entry with, including `staleMs`; undefined if the entry never expires. */
  readonly ttl: number | undefined
  /** How long the entry stays after its `ttl`: the longer of `staleWhileRevalidate` and `staleIfError`, or 0. */
  readonly staleMs: number
  /** The part of `staleMs` in which the value is served at once, and reloaded in the background. */
  readonly revalidateMs: number
  /** How long a load continues without callers, or 0. */
  readonly keepMs: number
  readonly allowsLarge: boolean
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function fillTimes(options: GetOrSetOptions<Duration>, timeoutMs: number): FillTimes {
  const { staleWhileRevalidate = 0, staleIfError = 0, whenAway = 'load' } = options
  const ttl = ttlOf(options) || undefined
  const revalidateMs = checkedDuration(staleWhileRevalidate, 'staleWhileRevalidate', 0, limits.ttlMs)
  const staleMs = Math.max(revalidateMs, checkedDuration(staleIfError, 'staleIfError', 0, limits.ttlMs))
  const lease =
    options.lease === undefined ? undefined : checkedDuration(options.lease, 'lease', 1, FILL_LEASE_MS_MAX)
  if (whenAway !== 'load' && whenAway !== 'fail')
    throw argumentInvalid(`whenAway must be "load" or "fail", got ${String(whenAway)}`)
  const loadsIfUnavailable = whenAway === 'load'
  const awayAfter = checkedAwayAfter(options.awayAfter, loadsIfUnavailable, timeoutMs)
  if (staleMs > 0 && ttl === undefined)
    throw argumentInvalid(`${revalidateMs > 0 ? 'staleWhileRevalidate' : 'staleIfError'} requires a ttl`)
  return {
    keepMs: checkedDuration(options.keepLoading ?? 0, 'keepLoading', 0, FILL_KEEP_MS_MAX),
    allowsLarge: checkedFlag(options.allowLarge ?? false, 'allowLarge'),
    timeoutMs,
    leaseMs: lease ?? Math.ceil(Math.min(timeoutMs * FILL_LEASE_FRACTION, FILL_LEASE_MS)),
    isRenewed: lease === undefined,
    loadsIfUnavailable,
    // A short `awayAfter` only ends the wait. A request that timed out so soon could leave a lease behind, or close a healthy connection.
    requestTimeoutMs: loadsIfUnavailable
      ? Math.max(timeoutMs / FILL_TIMEOUT_DIVISOR, awayAfter ?? 0)
      : timeoutMs,
    awayAfterMs: loadsIfUnavailable ? (awayAfter ?? timeoutMs * FILL_AWAY_FRACTION) : Infinity,
    ttl: ttl === undefined || staleMs === 0 ? ttl : checkedTtl(ttl + staleMs),
    staleMs,
    revalidateMs,
  }
}

function checkedAwayAfter(
  given: Duration | undefined,
  isAllowed: boolean,
  timeoutMs: number,
): number | undefined {
  if (given === undefined) return undefined
  if (!isAllowed)
    throw argumentInvalid('awayAfter has no effect with whenAway: "fail"', 'use timeout instead')
  const ms = checkedDuration(given, 'awayAfter', 1, limits.operationTimeoutMsMax)
  if (ms < timeoutMs) return ms
  throw argumentInvalid(`awayAfter must be shorter than the timeout of ${timeoutMs} ms, got ${ms} ms`)
}
