// Serializes a client's updates of the same key. If they ran concurrently, all but one would conflict and have to retry.
import { KeyMap } from '@quorate/protocol'
import { UPDATE_GAPS } from '../limits.ts'
import type { DeadlineScope } from './deadline-scope.ts'

/** The queue of updates for one key. */
interface KeyQueue {
  /** Resolves when every update queued so far has released its ticket. */
  last: Promise<unknown>
  /** How many of the next updates must pause for up to `gapMs` before starting, so that other clients get a chance to write. */
  gaps: number
  gapMs: number
}

export class UpdateQueue {
  readonly #queues = new KeyMap<string, KeyQueue>()

  /** Resolves when all earlier updates of the key have released their tickets. @throws QuorateError if the scope ends first. */
  async take(name: string, scope: DeadlineScope): Promise<UpdateTicket> {
    const queue = this.#queues.get(name) ?? { last: Promise.resolve(), gaps: 0, gapMs: 0 }
    this.#queues.set(name, queue)
    const before = queue.last
    const ticket = new UpdateTicket(queue)
    // Also wait for `before`, so that an update that gives up early does not let later updates overtake earlier ones.
    const own = Promise.all([before, ticket.released]).then(() => {
      if (queue.last === own) this.#queues.delete(name)
    })
    queue.last = own
    try {
      await scope.race(before)
      if (queue.gaps > 0) {
        queue.gaps -= 1
        await scope.pause(0, Math.min(queue.gapMs, scope.remainingMs))
      }
      return ticket
    } catch (error) {
      ticket.release()
      throw error
    }
  }
}

/** An update's position in the queue of its key. */
export class UpdateTicket {
  readonly released: Promise<void>
  readonly #queue: KeyQueue
  #release = (): void => undefined

  constructor(queue: KeyQueue) {
    this.#queue = queue
    this.released = new Promise((resolve) => {
      this.#release = resolve
    })
  }

  /** Lets the next update start. Idempotent. */
  release(): void {
    this.#release()
  }

  /**
   * Called when an attempt that took `attemptMs` lost to another client's write. The next updates then pause briefly, because back-to-back
   * updates from this client would starve the other client.
   */
  conflicted(attemptMs: number): void {
    this.#queue.gaps = UPDATE_GAPS
    this.#queue.gapMs = 2 * attemptMs
  }
}
