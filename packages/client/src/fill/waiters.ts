// Tracks the `getOrSet` callers that are waiting for a key. Schedules their polling, and passes on load results that were not stored in the
// cluster.
import { QuorateError } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { keyName } from '../api/key.ts'
import { FILL_PAUSE_MS_MAX, FILL_PAUSE_MS_MIN } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'

/** Replays the outcome of a load that stored nothing: throws the loader's error, or returns its value. */
export type SharedOutcome = () => unknown

/** A load that this client runs for the callers of a key. */
export interface RunningLoad {
  /** When the fill lease was confirmed, in monotonic ms. Infinity until then, and for a load without a lease. */
  readonly heldAt: number
  abort(reason: unknown): void
}

/** A key that callers wait for. */
interface WaitedKey {
  readonly name: string
  callers: number
  /** The longest `timeout` of any caller so far, in ms. */
  maxMs: number
  /** The running loads. There can be several if the key was deleted or a lease expired during a load. */
  readonly loads: Set<RunningLoad>
  /** The outcome of this client's latest load that stored nothing in the cluster. */
  sharedOutcome: { readonly load: number; readonly end: SharedOutcome } | null
  /** The value from the latest load, while it is being written. */
  loaded: { readonly load: number; readonly value: unknown } | null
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
  readonly #keys = new Map<string, WaitedKey>()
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

  /**
   * Resolves when the caller should read again. `waitedMs` is how long it has waited for the current loader. Pass null when polling is
   * pointless, to wait until this client's own load ends.
   */
  next(waitedMs: number | null): Promise<void> {
    if (waitedMs !== null) this.#waiters.schedulePoll(this.#waited, waitedMs)
    return new Promise((resolve) => void this.#waited.waiting.push(resolve))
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

  /** Records the outcome of a load that stored nothing in the cluster. */
  ended(load: number, end: SharedOutcome): void {
    this.#waited.sharedOutcome = { load, end }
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
  async writing<T>(load: number, value: unknown, write: Promise<T>): Promise<T> {
    const loaded = { load, value }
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
  loadedSince(loads: number): { readonly value: unknown } | null {
    const { loaded } = this.#waited
    return loaded !== null && loaded.load > loads ? loaded : null
  }

  /** Stops waiting. `reason` is the caller's error, or undefined if it got its value. */
  leave(reason: unknown): void {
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
