// Tracks the keys that the `getOrSet` callers of a client wait for, and the work that may hold a fill lease.
import { KeyMap } from '@quorate/protocol'
import { keyName } from '../api/key.ts'
import type { Generation, PendingWork } from '../calls/pending-work.ts'
import { FILL_SEEN_LOADS_MAX } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import { LateLoads } from './late-loads.ts'
import { LeaseQueue } from './lease-queue.ts'
import { type SeenLoad, whileUnwatched } from './load-id.ts'
import { type WaitedKey, type WaitedKeys, Waiter } from './waiter.ts'

export class Waiters implements WaitedKeys {
  readonly runtime: Pick<ClientRuntime, 'clock' | 'timers' | 'random'>
  readonly leaseQueue: LeaseQueue
  readonly lateLoads: LateLoads
  /** Whether a loader has added a tag when none was expected. From then on, every load of this client takes a moment first. */
  hasUnexpectedTags = false
  readonly #work: PendingWork
  /** Invariant: each of these keys has a caller. */
  readonly #keys = new KeyMap<string, WaitedKey>()
  /** The loads that still ran when their key's last caller left, oldest first. The next caller need not wait out a hung load again. */
  readonly #seenLoads = new KeyMap<string, SeenLoad>()
  /** The number of loads that this client has started. */
  #loads = 0
  /** The number of tasks that hold, are acquiring or are releasing a fill lease. */
  #held = 0
  /** Called when `#held` drops to 0. */
  #freed: () => void = () => undefined

  constructor(runtime: Pick<ClientRuntime, 'clock' | 'timers' | 'random'>, work: PendingWork) {
    this.runtime = runtime
    this.leaseQueue = new LeaseQueue(runtime, this)
    this.lateLoads = new LateLoads(runtime.clock)
    this.#work = work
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
  async held<T>(work: Promise<T>, cause: Generation): Promise<T> {
    this.#held += 1
    try {
      return await this.#work.track(work, cause)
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

  /**
   * Registers a caller that had a miss on the key, until it calls `leave`. `timeoutMs` is the caller's total timeout, and `knownLoads` the
   * number of loads at the start of its call.
   */
  join(key: Uint8Array, timeoutMs: number, knownLoads: number): Waiter {
    const name = keyName(key)
    const waited = this.#keys.get(name) ?? {
      name,
      callers: new Set(),
      maxMs: 0,
      loads: new Set(),
      seenLoad: this.#seenLoads.get(name) ?? null,
      loaderMs: Number.POSITIVE_INFINITY,
      ended: null,
      unwritten: null,
      paused: [],
      timer: null,
    }
    this.#keys.set(name, waited)
    this.#seenLoads.delete(name)
    const waiter = new Waiter(this, waited, knownLoads)
    waited.callers.add(waiter)
    waited.maxMs = Math.max(waited.maxMs, timeoutMs)
    return waiter
  }

  find(name: string): WaitedKey | undefined {
    return this.#keys.get(name)
  }

  forget({ name, timer, seenLoad }: WaitedKey): void {
    timer?.cancel()
    this.#keys.delete(name)
    if (seenLoad === null) return
    const [oldest] = this.#seenLoads.keys()
    if (oldest !== undefined && this.#seenLoads.size >= FILL_SEEN_LOADS_MAX) this.#seenLoads.delete(oldest)
    this.#seenLoads.set(name, whileUnwatched(seenLoad))
  }
}
