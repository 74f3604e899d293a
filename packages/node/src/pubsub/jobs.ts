// Runs pub/sub jobs in arrival order, for one time slice per event loop turn. A single message may involve thousands of patterns and
// subscribers, which must not delay heartbeats (docs/correctness.md, rule 20).
//
// The port likewise writes to sockets for 4 ms at a time, and takes a long `SUBSCRIBE` in steps of 500 names. A pattern backtracks only
// to its last star, so no match takes exponential time.
import type { NodeContext } from '../base/context.ts'

/**
 * This is no lane of the turn's budget. Writes cause notifications without asking that budget, so a smaller share would drop more of them.
 */
const SLICE_MS = 4

/** Work that may be interrupted at each `yield`. */
export type InterruptibleWork<Result = void> = Generator<void, Result, void>

export class PubSubJobQueue {
  readonly #deps: Pick<NodeContext, 'turn' | 'now'>
  /** The jobs, oldest first, with the bytes that each keeps in memory. */
  readonly #queue = new Map<InterruptibleWork, number>()
  #bytes = 0

  constructor(deps: Pick<NodeContext, 'turn' | 'now'>) {
    this.#deps = deps
  }

  get bytes(): number {
    return this.#bytes
  }

  add(job: InterruptibleWork, bytes: number): void {
    this.#queue.set(job, bytes)
    this.#bytes += bytes
    this.#deps.turn.at('clients', this.#run)
  }

  readonly #run = (): void => {
    const { now, turn } = this.#deps
    const endsAt = now() + SLICE_MS
    for (const [job, bytes] of this.#queue) {
      do if (now() >= endsAt) return turn.at('clients', this.#run)
      while (job.next().done !== true)
      this.#queue.delete(job)
      this.#bytes -= bytes
    }
  }
}
