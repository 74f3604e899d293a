// Tracks the `getOrSet` callers that are waiting for a key. Schedules their polling, and passes on load results that were not stored in the
// cluster.
//
// A load without a lease serves only the calls that began before it. A later caller cannot know how long that load will take, so it
// starts its own after a tenth of its timeout. Starting at once would run a loader for every call during an outage. Waiting for the end
// would fail every late caller of a loader that needs over half of the timeout. Waiters in other clients poll every 20-60 ms.
import { KeyMap, QuorateError } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { keyName } from '../api/key.ts'
import { FILL_LOADS_MAX, FILL_PAUSE_MS_MAX, FILL_PAUSE_MS_MIN, FILL_SLOWDOWN } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { SharedOutcome } from './shared-outcome.ts'

/** A load that this client runs for the callers of a key. */
export interface RunningLoad {
  /** When the fill lease was confirmed, in monotonic ms. Infinity until then, and for a load without a lease. */
  readonly heldAt: number
  /** The sequence number of the load within the client. Infinity until the load starts, because it then follows every call so far. */
  readonly number: number
  abort(reason: unknown): void
}

/** A key that callers wait for. */
interface WaitedKey {
  readonly name: string
  callers: number
  /** The longest `timeout` of any caller so far, in ms. */
  maxMs: number
  /** The running loads. There are several if the key was deleted or a lease expired during a load, or if a late caller could not wait. */
  readonly loads: Set<RunningLoad>
  /** How long the latest loader took, in ms. Infinity until one has ended. */
  loaderMs: number
  /** The outcome of this client's latest load that stored nothing in the cluster. */
  sharedOutcome: { readonly load: number; readonly end: SharedOutcome } | null
  /** The value from the latest load, while it is being written. */
  loaded: { readonly load: number; readonly copy: SharedOutcome } | null
  /** The promise resolvers of the callers that are waiting to read again. */
  waiting: (() => void)[]
  /** Fires when the waiting callers should read again; null if no caller is waiting. */
  timer: Timer | null
}

/**
 * Decides when waiting callers read again. Each caller does its own read, and reads in the same event loop turn are batched.
 *
 * A load stores nothing if it fails, finds no value or returns an uncacheable one. This class passes such outcomes to the waiting callers
 * directly. Otherwise a thousand callers would run their loaders one after another.
 */
export class Waiters {
  readonly runtime: Pick<ClientRuntime, 'clock' | 'timers' | 'random'>
  /** Whether a loader has added a tag when none was expected. From then on, every load of this client takes a moment first. */
  hasUnexpectedTags = false
  readonly #keys = new KeyMap<string, WaitedKey>()
  /** The number of loads that this client has started. A call may use the outcome of a load only if that load started after the call. */
  #loads = 0
  /** The number of tasks that hold, are acquiring or are releasing a fill lease. */
  #held = 0
  /** Called when `#held` drops to 0. */
  #freed: () => void = () => undefined

  constructor(runtime: Pick<ClientRuntime, 'clock' | 'timers' | 'random'>) {
    this.runtime = runtime
  }

  get loads(): number {
    return this.#loads
  }

  /** Returns the number for a load that is starting. */
  nextLoadNumber(): number {
    this.#loads += 1
    return this.#loads
  }

  /** Tracks work that may hold a fill lease, so that closing the client can wait for it. */
  async held<T>(work: Promise<T>): Promise<T> {
    this.#held += 1
    try {
      return await work
    } finally {
      this.#held -= 1
      if (this.#held === 0) this.#freed()
    }
  }

  /** Resolves when this client holds no fill lease, or after `maxMs`. */
  async idle(maxMs: number): Promise<void> {
    if (this.#held === 0) return
    await new Promise<void>((resolve) => {
      const timer = this.runtime.timers.after(maxMs, resolve)
      this.#freed = () => {
        timer.cancel()
        resolve()
      }
    })
  }

  /** Registers a caller that had a miss on the key, until it calls `leave`. `timeoutMs` is the caller's total timeout. */
  join(key: Uint8Array, timeoutMs: number): Waiter {
    const name = keyName(key)
    const waited = this.#keys.get(name) ?? {
      name,
      callers: 0,
      maxMs: 0,
      loads: new Set(),
      loaderMs: Number.POSITIVE_INFINITY,
      sharedOutcome: null,
      loaded: null,
      waiting: [],
      timer: null,
    }
    this.#keys.set(name, waited)
    waited.callers += 1
    waited.maxMs = Math.max(waited.maxMs, timeoutMs)
    return new Waiter(this, waited)
  }

  /** Unregisters a caller. If it was the last, all loads of the key are aborted with `reason`, because no caller needs them any more. */
  leave(waited: WaitedKey, reason: unknown): void {
    waited.callers -= 1
    if (waited.callers > 0) return
    waited.timer?.cancel()
    this.#keys.delete(waited.name)
    for (const load of waited.loads) load.abort(reason ?? abandonedError())
  }

  /** Schedules the callers' next read. `waitedMs` is how long a caller has already waited for the current loader. */
  schedulePoll(waited: WaitedKey, waitedMs: number): void {
    const { timers, random } = this.runtime
    // The pause is random, so that waiting clients do not all read at the same moments.
    const maxMs = Math.min(Math.max(waitedMs, FILL_PAUSE_MS_MIN), FILL_PAUSE_MS_MAX)
    const pauseMs = (maxMs * (1 + 2 * random.next())) / 3
    waited.timer ??= timers.after(pauseMs, () => wakeAll(waited))
  }

  /** Wakes the key's waiting callers so that they read again immediately. */
  wake(name: string): void {
    const waited = this.#keys.get(name)
    if (waited !== undefined) wakeAll(waited)
  }
}

/** One caller that waits for a key. */
export class Waiter {
  readonly #waiters: Waiters
  readonly #waited: WaitedKey
  /** The timer of the latest `nextEnd`. */
  #timer: Timer | null = null

  constructor(waiters: Waiters, waited: WaitedKey) {
    this.#waiters = waiters
    this.#waited = waited
  }

  /** The longest `timeout` among this key's callers, in ms. */
  get maxMs(): number {
    return this.#waited.maxMs
  }

  /** Whether this client is loading the key. */
  get isLoading(): boolean {
    return this.#waited.loads.size > 0
  }

  /** Resolves when the caller should read again. `waitedMs` is how long it has waited for the current loader. */
  nextPoll(waitedMs: number): Promise<void> {
    this.#waiters.schedulePoll(this.#waited, waitedMs)
    return new Promise((resolve) => void this.#waited.waiting.push(resolve))
  }

  /** Resolves when one of this client's loads ends, or after `maxMs`, which may be Infinity. For callers that cannot poll the cluster. */
  nextEnd(maxMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#waited.waiting.push(resolve)
      this.#timer?.cancel()
      if (maxMs < Number.POSITIVE_INFINITY) this.#timer = this.#waiters.runtime.timers.after(maxMs, resolve)
    })
  }

  /**
   * Returns how long after its call a caller may wait for running loads that will not be stored, before it starts another one beside them
   * (decision 20). `loads` is the load count at the start of the call.
   */
  waitLimitMs(loads: number, timeoutMs: number): number {
    const { loads: running, loaderMs } = this.#waited
    if (running.size >= FILL_LOADS_MAX) return Number.POSITIVE_INFINITY
    for (const { number } of running) if (number > loads) return Number.POSITIVE_INFINITY
    const leastMs = timeoutMs / FILL_LOADS_MAX
    const expectedMs = FILL_SLOWDOWN * loaderMs
    // If the loader is known to fit into the timeout twice, the caller has time to let the running load end first.
    return 2 * expectedMs <= timeoutMs ? Math.max(leastMs, expectedMs) : leastMs
  }

  loaderTook(ms: number): void {
    this.#waited.loaderMs = ms
  }

  /** Wakes all callers waiting for the key, so that they read again immediately. */
  wake(): void {
    this.#waiters.wake(this.#waited.name)
  }

  /**
   * Whether a read that started at `readAt` and found no lease can be trusted. It cannot if one of this client's leases was confirmed later
   * or is still unconfirmed, because the read may have missed that lease.
   */
  isFreeSince(readAt: number): boolean {
    for (const { heldAt } of this.#waited.loads) if (heldAt > readAt) return false
    return true
  }

  /** Registers the load until `work` settles, so that it is aborted if the last caller stops waiting. */
  async trackLoad<T>(load: RunningLoad, work: Promise<T>): Promise<T> {
    this.#waited.loads.add(load)
    try {
      return await work
    } finally {
      this.#waited.loads.delete(load)
    }
  }

  /** Records the outcome of a load that stored nothing in the cluster, unless a later load has ended first: more callers may use that one. */
  ended(load: number, end: SharedOutcome): void {
    if (load > (this.#waited.sharedOutcome?.load ?? 0)) this.#waited.sharedOutcome = { load, end }
  }

  /**
   * Returns the outcome of the latest load that stored nothing, or null unless that load started after the call. `loads` is the load count
   * at the start of the call. An older load's outcome may be outdated, because the source may have changed between that load and the call.
   */
  sharedOutcomeSince(loads: number): SharedOutcome | null {
    const { sharedOutcome } = this.#waited
    return sharedOutcome !== null && sharedOutcome.load > loads ? sharedOutcome.end : null
  }

  /** Exposes a loaded value while it is being written, so that a caller that times out during the write still gets the value. */
  async writing<T>(load: number, copy: SharedOutcome, write: Promise<T>): Promise<T> {
    const loaded = { load, copy }
    this.#waited.loaded = loaded
    try {
      return await write
    } finally {
      if (this.#waited.loaded === loaded) this.#waited.loaded = null
    }
  }

  /**
   * Returns the value that is being written, or null unless its load started after the call. `loads` is the load count at the start of the
   * call.
   */
  loadedSince(loads: number): SharedOutcome | null {
    const { loaded } = this.#waited
    return loaded !== null && loaded.load > loads ? loaded.copy : null
  }

  /** Stops waiting. `reason` is the caller's error, or undefined if it got its value. */
  leave(reason: unknown): void {
    this.#timer?.cancel()
    this.#waiters.leave(this.#waited, reason)
  }
}

/** Resolves the promises of all callers that wait for the key. */
function wakeAll(waited: WaitedKey): void {
  const { waiting, timer } = waited
  timer?.cancel()
  waited.timer = null
  waited.waiting = []
  for (const resolve of waiting) resolve()
}

const abandonedError = (): QuorateError =>
  new QuorateError('ABORTED', 'not-done', 'no caller is waiting for the value any more')
