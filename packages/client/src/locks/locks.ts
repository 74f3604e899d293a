// The locks of one client: both forms of `lock`, `lead`, and cleanup when the client closes.
import { type ErrorCode, QuorateError } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { Duration } from '../api/duration.ts'
import { lockNameBytes } from '../api/key.ts'
import {
  type LeadOptions,
  type Lock,
  type LockedWork,
  type LockOptions,
  lockSettings,
  type LockSettings,
} from '../api/lock.ts'
import { callbackError } from '../api/named-error.ts'
import type { Key } from '../api/options.ts'
import { clientClosed } from '../calls/failures.ts'
import { CLOSE_STEP_MS } from '../limits.ts'
import type { PendingWork } from '../calls/pending-work.ts'
import type { Links } from '../link/links.ts'
import type { Events } from '../observe/events.ts'
import type { CallTrace } from '../observe/traces.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import { onAbort } from '../time/abort-listeners.ts'
import { LockAcquisition, type LockAcquisitionDeps, waitAborted } from './lock-acquisition.ts'
import { RenewalScheduler } from './renewal-scheduler.ts'
import type { HeldLock } from './held-lock.ts'

/** How long `lead` waits before retrying after a temporary failure to acquire the lock, in ms. */
const LEAD_PAUSE_MS = 1_000
/** Failures that `lead` retries: the cluster was too slow, its disks were full, or it had reached its limit of locks or waiters. */
const TEMPORARY_CODES: ReadonlySet<ErrorCode> = new Set(['TIMEOUT', 'DISK_FULL', 'OVERLOADED'])

export interface LocksDeps extends Pick<
  LockAcquisitionDeps,
  'runtime' | 'topology' | 'links' | 'events' | 'work' | 'timeoutMs'
> {
  /** Returns the default holder name, which identifies this process. */
  readonly holder: () => string
}

export class Locks implements LockAcquisitionDeps {
  readonly runtime: ClientRuntime
  readonly topology: Topology
  readonly links: Links
  readonly events: Events
  readonly work: PendingWork
  readonly timeoutMs: number
  readonly renewals: RenewalScheduler
  readonly acquisitions: Set<LockAcquisition> = new Set()
  isClosed = false
  readonly #holder: () => string
  readonly #closing = new AbortController()
  #lastNumber = 0

  constructor({ runtime, topology, links, events, work, timeoutMs, holder }: LocksDeps) {
    this.runtime = runtime
    this.topology = topology
    this.links = links
    this.events = events
    this.work = work
    this.timeoutMs = timeoutMs
    this.renewals = new RenewalScheduler(runtime.timers)
    this.#holder = holder
    events.on('leader', ({ shard, address }) => links.followLeader(shard, address))
    events.on('replaced', ({ error: { code, message } }) => {
      for (const acquisition of Array.from(this.acquisitions)) acquisition.clusterReplaced({ code, message })
    })
  }

  nextNumber(): number {
    this.#lastNumber += 1
    return this.#lastNumber
  }

  /** Implements all overloads of `Cache.lock`. */
  async lock(
    name: Key,
    second: LockOptions<Duration> | LockedWork<unknown> | undefined,
    third: LockedWork<unknown> | undefined,
    trace: CallTrace | undefined,
  ): Promise<unknown> {
    if (typeof second === 'function' && third !== undefined)
      throw argumentInvalid('the options of lock() must come before the callback')
    const [options = {}, work] = typeof second === 'function' ? [{}, second] : [second, third]
    const settings = lockSettings(options, this.#holder)
    if (work !== undefined) checkWork(work)
    const key = lockNameBytes(name)
    const { clock } = this.runtime
    const askedAt = clock.monotonicMs()
    const acquisition = this.#acquisition(key, settings, work !== undefined)
    const heldLock = await acquisition.granted
    if (trace !== undefined) {
      trace['quorate.outcome'] = acquisition.wasQueued ? 'waited' : 'ok'
      trace['quorate.wait_ms'] = Math.round(clock.monotonicMs() - askedAt)
    }
    if (work !== undefined) return run(acquisition, heldLock, settings, work)
    const release = (): Promise<void> => acquisition.release()
    return {
      token: heldLock.token,
      get signal() {
        return heldLock.signal
      },
      release,
      [Symbol.asyncDispose]: release,
    } satisfies Lock
  }

  async lead(name: Key, work: LockedWork<unknown>, options: LeadOptions<Duration> = {}): Promise<void> {
    const settings = { ...lockSettings(options, this.#holder), timeout: Infinity }
    checkWork(work)
    const key = lockNameBytes(name)
    const isOver = (): boolean => this.#closing.signal.aborted || settings.signal?.aborted === true
    if (this.#closing.signal.aborted) throw closed()
    while (!isOver()) {
      const acquisition = this.#acquisition(key, settings, true)
      const heldLock = await acquisition.granted.catch((error: QuorateError) => {
        if (isOver() || TEMPORARY_CODES.has(error.code)) return null
        throw error
      })
      if (heldLock !== null) await lead(acquisition, heldLock, settings, work)
      else if (!isOver()) await this.#pause(LEAD_PAUSE_MS, settings.signal)
    }
  }

  /** Ends all waits, refuses new ones, and aborts the signals of all holders. */
  beginClosing(): void {
    this.#closing.abort()
    for (const acquisition of Array.from(this.acquisitions)) acquisition.beginClosing()
  }

  /** Stops all renewals, after `beginClosing`. Never rejects; a lock whose release is not confirmed in time expires. */
  async close(): Promise<void> {
    this.isClosed = true
    if (this.acquisitions.size === 0) return
    const closeTimer = this.runtime.timers.after(CLOSE_STEP_MS, () => {
      for (const acquisition of this.acquisitions) acquisition.abandon()
    })
    await Promise.all([...this.acquisitions].map((acquisition) => acquisition.close()))
    closeTimer.cancel()
  }

  #acquisition(key: Uint8Array, settings: LockSettings, hasWork: boolean): LockAcquisition {
    const { signal } = settings
    if (this.#closing.signal.aborted) throw closed()
    if (signal?.aborted === true)
      throw new QuorateError(waitAborted.code, 'not-done', waitAborted.message, { cause: signal.reason })
    return new LockAcquisition(this, key, settings, hasWork)
  }

  #pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel()
        for (const stop of stopListening) stop?.()
        resolve()
      }
      const timer = this.runtime.timers.after(ms, end)
      const stopListening = [onAbort(this.#closing.signal, end), signal && onAbort(signal, end)]
    })
  }
}

const closed = (): QuorateError => new QuorateError(clientClosed.code, 'not-done', clientClosed.message)

function checkWork(work: unknown): void {
  if (typeof work !== 'function')
    throw argumentInvalid(`the lock callback must be a function, got ${typeof work}`)
}

/** Calls `work` unless the lock's signal is already aborted. Forwards an abort of the caller's signal to `work`. */
async function callWork<Result>(
  heldLock: HeldLock,
  { signal }: LockSettings,
  work: LockedWork<Result>,
): Promise<Result> {
  const stopListening = signal && heldLock.follow(signal)
  try {
    // The first access creates the lock's signal, so only `work` or an abort may cause it.
    if (heldLock.loss !== null || signal?.aborted === true) heldLock.signal.throwIfAborted()
    return await work({
      token: heldLock.token,
      get signal() {
        return heldLock.signal
      },
    })
  } catch (error) {
    throw error === heldLock.loss ? error : callbackError(error)
  } finally {
    stopListening?.()
  }
}

/**
 * Runs the callback of `lock`. Rejects if the lock was lost meanwhile, because a result computed without the lock must not be reported as a
 * success.
 */
async function run<Result>(
  acquisition: LockAcquisition,
  heldLock: HeldLock,
  settings: LockSettings,
  work: LockedWork<Result>,
): Promise<Result> {
  try {
    const result = await callWork(heldLock, settings, work)
    const { loss } = heldLock
    if (loss !== null) throw loss
    return result
  } catch (error) {
    const { loss } = heldLock
    if (loss === null || error === loss) throw error
    throw new QuorateError(loss.code, loss.outcome, loss.message, { cause: error })
  } finally {
    await acquisition.release()
  }
}

/** Runs `work` for one period of leadership. Errors after the signal has aborted are ignored, because most callbacks stop by throwing. */
async function lead(
  acquisition: LockAcquisition,
  heldLock: HeldLock,
  settings: LockSettings,
  work: LockedWork<unknown>,
): Promise<void> {
  try {
    await callWork(heldLock, settings, work)
  } catch (error) {
    if (!heldLock.signal.aborted) throw error
  } finally {
    await acquisition.release()
  }
}
