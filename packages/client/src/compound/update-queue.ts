// Lets the updates of one key by one client follow each other. If they ran together, all but one would find the key changed and start over.
import { UPDATE_GAPS } from '../limits.ts'
import type { DeadlineScope } from './deadline-scope.ts'

/** The changes of one key. */
interface KeyQueue {
  /** Resolves when the newest turn has passed. */
  last: Promise<unknown>
  /** Before so many changes the client still pauses for up to `gapMs`. */
  gaps: number
  gapMs: number
}

export class UpdateQueue {
  readonly #queues = new Map<string, KeyQueue>()

  /** Resolves when all turns of the key before this one have passed. @throws QuorateError as the span does, if it ends before. */
  async take(name: string, scope: DeadlineScope): Promise<UpdateTicket> {
    const queue = this.#queues.get(name) ?? { last: Promise.resolve(), gaps: 0, gapMs: 0 }
    this.#queues.set(name, queue)
    const before = queue.last
    const ticket = new UpdateTicket(queue)
    // An update that gives up early lets no later one past those before it.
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

/** One change in the row of its key. */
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

  /** Lets the next one begin. May be called again. */
  release(): void {
    this.#release()
  }

  /**
   * Is told that another client has come first, in an attempt of this length. This client leaves it some room from now on: if each of its
   * changes followed at once, the other one would always come too late.
   */
  conflicted(attemptMs: number): void {
    this.#queue.gaps = UPDATE_GAPS
    this.#queue.gapMs = 2 * attemptMs
  }
}
