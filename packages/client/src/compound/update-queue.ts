// Lets the updates of one key by one client follow each other. If they ran together, all but one would find the key changed and start over.
import { UPDATE_GAPS } from '../limits.ts'
import type { Span } from './span.ts'

/** The changes of one key. */
interface Row {
  /** Resolves when the newest turn has passed. */
  last: Promise<unknown>
  /** Before so many changes the client still pauses for up to `gapMs`. */
  gaps: number
  gapMs: number
}

export class UpdateQueue {
  readonly #rows = new Map<string, Row>()

  /** Resolves when all turns of the key before this one have passed. @throws QuorateError as the span does, if it ends before. */
  async take(name: string, span: Span): Promise<UpdateTicket> {
    const row = this.#rows.get(name) ?? { last: Promise.resolve(), gaps: 0, gapMs: 0 }
    this.#rows.set(name, row)
    const before = row.last
    const turn = new UpdateTicket(row)
    // An update that gives up early lets no later one past those before it.
    const own = Promise.all([before, turn.passed]).then(() => {
      if (row.last === own) this.#rows.delete(name)
    })
    row.last = own
    try {
      await span.race(before)
      if (row.gaps > 0) {
        row.gaps -= 1
        await span.pause(0, Math.min(row.gapMs, span.remainingMs))
      }
      return turn
    } catch (error) {
      turn.pass()
      throw error
    }
  }
}

/** One change in the row of its key. */
export class UpdateTicket {
  readonly passed: Promise<void>
  readonly #row: Row
  #pass = (): void => undefined

  constructor(row: Row) {
    this.#row = row
    this.passed = new Promise((resolve) => {
      this.#pass = resolve
    })
  }

  /** Lets the next one begin. May be called again. */
  pass(): void {
    this.#pass()
  }

  /**
   * Is told that another client has come first, in an attempt of this length. This client leaves it some room from now on: if each of its
   * changes followed at once, the other one would always come too late.
   */
  lost(attemptMs: number): void {
    this.#row.gaps = UPDATE_GAPS
    this.#row.gapMs = 2 * attemptMs
  }
}
