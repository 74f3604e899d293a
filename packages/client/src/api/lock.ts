// The public types for locks and leader election.
import { limits } from '@quorate/protocol'
import { LOCK_TIMEOUT_MS_MAX, LOCK_TTL_MS } from '../limits.ts'
import { argumentInvalid } from './argument-invalid.ts'
import { type Duration, checkedDuration, durationMs } from './duration.ts'
import type { Key } from './options.ts'

/** Options of `lead`. */
export interface LeadOptions<Time extends Duration = number> {
  /**
   * How long the cluster keeps a lock after its last renewal, from 1,000 ms to a day. The client renews automatically, and gives up the
   * lock after a quarter of this time without a response. Default 15,000.
   */
  readonly ttl?: Time | undefined
  /** Ends the wait. If a function runs under the lock, this also aborts the function's signal; the lock is kept until the function returns. */
  readonly signal?: AbortSignal | undefined
  /** The name that a read of the lock shows as `holder`, up to 255 bytes. Default: `host:pid`. */
  readonly holder?: string | undefined
}

/** Options of `lock`. */
export interface LockOptions<Time extends Duration = number> extends LeadOptions<Time> {
  /** How long to wait for the lock, in ms. With 0, the lock is acquired only if it is free. Default: no limit. */
  readonly timeout?: Time | undefined
}

/** The context passed to a lock's holder. */
export interface LockContext {
  /** The fencing token: the version of the lock's entry. It is higher than the token of every earlier holder. */
  readonly token: number
  /**
   * Aborted when the lock is lost or released. `aborted` and `throwIfAborted()` check the clock, so they are accurate even after a process
   * pause.
   */
  readonly signal: AbortSignal
}

/** A lock that this client has taken. */
export interface Lock extends LockContext, AsyncDisposable {
  /** Releases the lock. Never rejects: if the cluster is unreachable, the lock expires. Safe to call more than once. */
  release(): Promise<void>
}

/** Work that runs under a lock. */
export type LockedWork<Result> = (context: LockContext) => Result | PromiseLike<Result>

/** The operations on locks. The lock is the entry at the key `name` (docs/guide/locks.md). */
export interface Locking {
  /**
   * Waits for the lock in FIFO order, and resolves with it. Call `release` when you are done. Rejects with `LOCK_HELD` if the lock is still
   * held at the `timeout`, and with `NOT_A_LOCK` if the key is in use for an ordinary value, even one that reads miss. Locks are not
   * reentrant.
   */
  lock(name: Key, options?: LockOptions<Duration>): Promise<Lock>
  /**
   * Waits for the lock, runs `work`, releases the lock, and settles as `work` did. If the lock was lost before `work` ended, the call
   * rejects with `LOCK_LOST` instead.
   */
  lock<Result>(name: Key, work: LockedWork<Result>): Promise<Result>
  /** Runs `work` under the lock, with options. */
  lock<Result>(
    name: Key,
    options: LockOptions<Duration> | undefined,
    work: LockedWork<Result>,
  ): Promise<Result>
  /**
   * Runs `work` each time that this client becomes the leader, which means that it holds the lock `name`. `work` should run until its signal
   * is aborted; when it returns, the client gives up the lead and waits for its next turn. Resolves when `options.signal` is aborted or the
   * client is closed. Rejects if `work` throws while its signal is not aborted, or if the lock can never be taken.
   */
  lead(name: Key, work: LockedWork<unknown>, options?: LeadOptions<Duration>): Promise<void>
}

export interface LockSettings {
  readonly ttl: number
  readonly timeout: number
  readonly holder: string
  readonly signal: AbortSignal | undefined
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function lockSettings(options: LockOptions<Duration>, defaultHolder: () => string): LockSettings {
  const { ttl = LOCK_TTL_MS, timeout = Infinity, holder = defaultHolder(), signal } = options
  const ttlMs = checkedDuration(ttl, 'the ttl of a lock', limits.lockTtlMsMin, limits.lockTtlMsMax)
  const timeoutMs = durationMs(timeout, 'the timeout of a lock')
  if (timeoutMs !== Infinity && !(timeoutMs >= 0 && timeoutMs <= LOCK_TIMEOUT_MS_MAX))
    throw argumentInvalid(
      `the timeout of a lock must be 0 to ${LOCK_TIMEOUT_MS_MAX} ms, or Infinity, got ${String(timeout)}`,
    )
  if (typeof holder !== 'string' || Buffer.byteLength(holder) > limits.lockHolderBytes)
    throw argumentInvalid(`holder must be a string of at most ${limits.lockHolderBytes} bytes`)
  // The round trip through UTF-8 replaces lone surrogates, which cannot be encoded in a frame.
  return { ttl: ttlMs, timeout: timeoutMs, holder: Buffer.from(holder).toString(), signal }
}
