// Runs pub/sub jobs in arrival order, as a lane of the turn's budget. A single message may involve thousands of patterns and
// subscribers, which must not delay heartbeats (docs/correctness.md, rule 20).
//
// The port's writes to sockets are another lane, and it takes a long `SUBSCRIBE` in steps of 500 names. A pattern backtracks only
// to its last star, so no match takes exponential time.
import type { Lane } from '@quorate/runtime'
import type { NodeContext } from '../base/context.ts'

/** Work that may be interrupted at each `yield`. */
export type Job<Result = void> = Generator<void, Result, void>

export class PubSubJobQueue {
  readonly #deps: Pick<NodeContext, 'turn' | 'now'>
  /** The jobs, oldest first, with the bytes that each keeps in memory. */
  readonly #queue = new Map<Job, number>()
  #bytes = 0

  constructor(deps: Pick<NodeContext, 'turn' | 'now'>) {
    this.#deps = deps
  }

  get bytes(): number {
    return this.#bytes
  }

  add(job: Job, bytes: number): void {
    this.#queue.set(job, bytes)
    this.#bytes += bytes
    this.#deps.turn.at('clients', this.#run)
  }

  readonly #run = (): void => this.#deps.turn.budget.run(this.#lane)

  readonly #lane: Lane = () => {
    const { now, turn } = this.#deps
    return !turn.isStopped && turn.budget.spendTimed(now, this.#steps())
  };

  *#steps(): Job {
    for (const [job, bytes] of this.#queue) {
      yield* job
      this.#queue.delete(job)
      this.#bytes -= bytes
      if (this.#queue.size > 0) yield
    }
  }
}
