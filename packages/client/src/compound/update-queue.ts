// Makes a client's updates and transactions of the same keys take turns. If they ran concurrently, all but one would conflict and have to
// retry.
import { KeyMap } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { UPDATE_GAPS, UPDATE_IMMEDIATE_ATTEMPTS, UPDATE_PAUSE_MS, UPDATE_TICKET_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { DeadlineScope } from './deadline-scope.ts'

/** The names of the keys that an update reads, each with whether it also writes the key. Readers of a key do not wait for each other. */
export type KeyUses = ReadonlyMap<string, boolean>

/** The queue of updates for one key. */
interface KeyQueue {
  /** Resolves when every update queued so far has released its ticket. */
  last: Promise<unknown>
  /** Like `last`, up to the last update that writes the key; null if none is left. */
  lastWriter: Promise<unknown> | null
  /** How many of the next updates must pause for up to `gapMs` before starting, so that other clients get a chance to write. */
  gaps: number
  gapMs: number
}

const IDLE: Promise<unknown> = Promise.resolve()

export class UpdateQueue {
  readonly #timers: ClientRuntime['timers']
  readonly #queues = new KeyMap<string, KeyQueue>()

  constructor(timers: ClientRuntime['timers']) {
    this.#timers = timers
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0
  }

  /** Whether `take` would wait for another update. */
  isBusy(uses: KeyUses): boolean {
    for (const [name, writes] of uses) {
      const queue = this.#queues.get(name)
      if (queue !== undefined && (writes || queue.lastWriter !== null)) return true
    }
    return false
  }

  /**
   * Resolves when all earlier updates that conflict with this one have released their tickets. It joins all queues at once, so no two
   * updates wait for each other.
   * @throws QuorateError if the scope ends first.
   */
  async take(uses: KeyUses, scope: DeadlineScope): Promise<UpdateTicket> {
    const queues: KeyQueue[] = []
    const earlier: Promise<unknown>[] = []
    const ticket = new UpdateTicket(uses, queues, this.#timers)
    for (const [name, writes] of uses) {
      const queue = this.#queueOf(name)
      queues.push(queue)
      const before = writes ? queue.last : queue.lastWriter
      if (before !== null && before !== IDLE) earlier.push(before)
      // Also wait for `last`, so that an update that gives up early does not let later updates overtake earlier ones.
      const own = Promise.all([queue.last, ticket.released]).then(() => {
        if (queue.lastWriter === own) queue.lastWriter = null
        if (queue.last === own) this.#queues.delete(name)
      })
      queue.last = own
      if (writes) queue.lastWriter = own
    }
    try {
      // A race needs a timer, which an update of an idle key can do without.
      await (earlier.length === 0 ? IDLE : scope.race(Promise.all(earlier)))
      const gapMs = takeGap(queues)
      if (gapMs !== null) await scope.pause(0, Math.min(gapMs, scope.remainingMs))
      return ticket
    } catch (error) {
      ticket.release()
      throw error
    }
  }

  #queueOf(name: string): KeyQueue {
    const queue = this.#queues.get(name) ?? { last: IDLE, lastWriter: null, gaps: 0, gapMs: 0 }
    this.#queues.set(name, queue)
    return queue
  }
}

/** Returns the longest pause that one of the queues asks for, or null. */
function takeGap(queues: readonly KeyQueue[]): number | null {
  let gapMs: number | null = null
  for (const queue of queues) {
    if (queue.gaps === 0) continue
    queue.gaps -= 1
    gapMs = Math.max(gapMs ?? 0, queue.gapMs)
  }
  return gapMs
}

/** An update's position in the queues of its keys. */
export class UpdateTicket {
  readonly released: Promise<void>
  readonly #uses: KeyUses
  readonly #queues: readonly KeyQueue[]
  readonly #timers: ClientRuntime['timers']
  #conflicts = 0
  #release = (): void => undefined

  constructor(uses: KeyUses, queues: readonly KeyQueue[], timers: ClientRuntime['timers']) {
    this.#uses = uses
    this.#queues = queues
    this.#timers = timers
    this.released = new Promise((resolve) => {
      this.#release = resolve
    })
  }

  covers(uses: KeyUses): boolean {
    for (const [name, writes] of uses) {
      const held = this.#uses.get(name)
      if (held === undefined || (writes && !held)) return false
    }
    return true
  }

  /** Lets the next update start. Idempotent. */
  release(): void {
    this.#release()
  }

  /** Must be called before the user's function runs. It may be slow, or await other work that updates the same key, so others do not wait long. */
  releaseIfSlow(): Timer {
    return this.#timers.after(UPDATE_TICKET_MS, () => this.release())
  }

  /**
   * Pauses after an attempt that took `attemptMs` and lost to another client's write. The next updates then pause briefly too, because
   * back-to-back updates from this client would starve the other client.
   */
  backOff(attemptMs: number, scope: DeadlineScope): Promise<void> {
    for (const queue of this.#queues) {
      queue.gaps = UPDATE_GAPS
      queue.gapMs = 2 * attemptMs
    }
    this.#conflicts += 1
    // The first retries do not pause. Otherwise another client that updates back to back would always win.
    const pauseMs = UPDATE_PAUSE_MS * Math.max(0, this.#conflicts - UPDATE_IMMEDIATE_ATTEMPTS)
    return scope.pause(0, Math.min(pauseMs, scope.remainingMs))
  }
}
