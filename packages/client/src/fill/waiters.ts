// The keys that callers of one client wait for: when to read them again, and what a load left that is not in the cluster.
import { QuorateError } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { keyName } from '../api/key.ts'
import { FILL_PAUSE_MS_MAX, FILL_PAUSE_MS_MIN } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'

/** Repeats the end of a load that left nothing in the cluster: throws what the loader threw, or returns what it brought. */
export type SharedOutcome = () => unknown

/** A load that this client runs for the callers of a key. */
export interface RunningLoad {
  /** When this client knew that it has the fill lease, monotonic ms; infinite before that, and for a load without a lease. */
  readonly heldAt: number
  /** Ends the load, for this reason. */
  abort(reason: unknown): void
}

/** A key that callers wait for. */
interface WaitedKey {
  readonly name: string
  callers: number
  /** The longest `timeout` of all callers so far, ms. */
  maxMs: number
  /** One, or several if somebody deleted the key or a lease ended meanwhile. */
  readonly loads: Set<RunningLoad>
  /** The newest load of this client that left nothing in the cluster. */
  sharedOutcome: { readonly load: number; readonly end: SharedOutcome } | null
  /** What the newest load has brought, while it is being written. */
  loaded: { readonly load: number; readonly value: unknown } | null
  /** Resolve the promises of callers that wait to read again. */
  waiting: (() => void)[]
  /** Fires when they are to read again; null if none waits. */
  timer: Timer | null
}

/**
 * Says when to read again; each caller then reads for itself, and reads of one turn travel together. A value that was kept is in the
 * cluster. A load that failed, found nothing or brought what cannot be kept leaves nothing there, so its end is shared here: otherwise a
 * thousand callers would load one after the other.
 */
export class Waiters {
  readonly runtime: Pick<ClientRuntime, 'clock' | 'timers' | 'random'>
  readonly #keys = new Map<string, WaitedKey>()
  /** How many loads this client has begun. A call that was made when there were fewer may share the end of the newest. */
  #loads = 0
  /** How many pieces of work hold a fill lease, or are taking or releasing one. */
  #held = 0
  /** Is called when there are none any more. */
  #freed: () => void = () => undefined

  constructor(runtime: Pick<ClientRuntime, 'clock' | 'timers' | 'random'>) {
    this.runtime = runtime
  }

  get loads(): number {
    return this.#loads
  }

  /** Counts a load that begins. Returns its number. */
  nextLoadNumber(): number {
    this.#loads += 1
    return this.#loads
  }

  /** Runs work that may hold a fill lease until it ends. A client that is being closed waits for such work. */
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

  /** Adds a caller that missed the key, until it leaves. `timeoutMs` is its whole deadline. */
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

  /** Lets a caller go. With the last one, for this reason, all loads for the key end: nobody waits for them any more. */
  leave(waited: WaitedKey, reason: unknown): void {
    waited.callers -= 1
    if (waited.callers > 0) return
    waited.timer?.cancel()
    this.#keys.delete(waited.name)
    for (const load of waited.loads) load.abort(reason ?? abandonedError())
  }

  /** Lets the callers read again soon. `waitedMs` is how long one of them has waited for the present loader. */
  schedulePoll(waited: WaitedKey, waitedMs: number): void {
    const { timers, random } = this.runtime
    // The pause is random, so that waiting clients do not all read at the same moments.
    const maxMs = Math.min(Math.max(waitedMs, FILL_PAUSE_MS_MIN), FILL_PAUSE_MS_MAX)
    const pauseMs = (maxMs * (1 + 2 * random.next())) / 3
    waited.timer ??= timers.after(pauseMs, () => wakeAll(waited))
  }

  /** Lets the callers that wait for the key read again at once. */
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

  /** How long a load for this key may take, as far as its callers are concerned, ms. */
  get maxMs(): number {
    return this.#waited.maxMs
  }

  /** Whether this client is loading the key. */
  get isLoading(): boolean {
    return this.#waited.loads.size > 0
  }

  /**
   * Resolves when it is time to read again. `waitedMs` is how long the caller has waited for the present loader; null to wait for the end
   * of a load of this client, as reading makes no sense.
   */
  next(waitedMs: number | null): Promise<void> {
    if (waitedMs !== null) this.#waiters.schedulePoll(this.#waited, waitedMs)
    return new Promise((resolve) => void this.#waited.waiting.push(resolve))
  }

  /** Lets all callers that wait for the key read again at once. */
  wake(): void {
    this.#waiters.wake(this.#waited.name)
  }

  /**
   * Whether a read that began at `readAt` and found the key free proves that nobody of this client loads it under a lease that still holds.
   * A read from before the lease proves nothing.
   */
  isFreeSince(readAt: number): boolean {
    for (const { heldAt } of this.#waited.loads) if (heldAt > readAt) return false
    return true
  }

  /** Runs a load until its end, or until the last caller has left. */
  async trackLoad<T>(load: RunningLoad, work: Promise<T>): Promise<T> {
    this.#waited.loads.add(load)
    try {
      return await work
    } finally {
      this.#waited.loads.delete(load)
    }
  }

  /** Notes how a load ended that left nothing in the cluster. */
  ended(load: number, end: SharedOutcome): void {
    this.#waited.sharedOutcome = { load, end }
  }

  /**
   * Returns how the newest load that left nothing in the cluster ended, if it began after the call, when `loads` had begun; null if there
   * is none. The end of an older load proves nothing: the source may have got another value since, and before the call.
   */
  sharedOutcomeSince(loads: number): SharedOutcome | null {
    const { sharedOutcome } = this.#waited
    return sharedOutcome !== null && sharedOutcome.load > loads ? sharedOutcome.end : null
  }

  /** Notes what a load has brought, and runs the write of it. A caller whose time is over meanwhile has the value all the same. */
  async writing<T>(load: number, value: unknown, write: Promise<T>): Promise<T> {
    const loaded = { load, value }
    this.#waited.loaded = loaded
    try {
      return await write
    } finally {
      if (this.#waited.loaded === loaded) this.#waited.loaded = null
    }
  }

  /** Returns the value that is just being written, if its load began after the call, when `loads` had begun; null if there is none. */
  loadedSince(loads: number): { readonly value: unknown } | null {
    const { loaded } = this.#waited
    return loaded !== null && loaded.load > loads ? loaded : null
  }

  /** `reason` is why the caller waits no more; undefined if it has its value. */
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
