// Charges the commands of one connection to the node's fair queue (docs/internals/node.md, "Fair queuing").
import { type CommandFlow, type OpenFlow, redisCommandCost } from '@quorate/protocol'
import type { Job } from '../dispatch/job.ts'

export class FairShare {
  readonly #open: () => CommandFlow | null
  /** Null until the node has started and a command subject to fair queuing arrives. */
  #flow: CommandFlow | null = null
  #token: string | null = null

  /** `resume` is called when the fair queue admits the connection again. */
  constructor(openFlow: OpenFlow, address: string, resume: () => void) {
    this.#open = () => openFlow(address, resume)
  }

  /** How long the connection has been throttled, in ms. */
  get heldMs(): number {
    return this.#flow?.heldMs ?? 0
  }

  useToken(token: string | null): void {
    this.#token = token
    this.#flow?.useToken(token)
  }

  /** Charges the job, whose reply is expected to have `replyBytes`. Returns false if the job must wait for `resume`. */
  admit(job: Job, replyBytes: number): boolean {
    if (this.#flow === null) {
      this.#flow = this.#open()
      if (this.#flow === null) return true
      this.#flow.useToken(this.#token)
    }
    if (!this.#flow.mayBegin()) return false
    job.cost = redisCommandCost(job.request.argv.length, job.request.bytes + replyBytes)
    job.period = this.#flow.begin(job.cost)
    return true
  }

  end(job: Job): void {
    if (job.cost > 0) this.#flow?.end(job.cost, job.period)
    job.cost = 0
  }

  close(): void {
    this.#flow?.close()
  }
}
