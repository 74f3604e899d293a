// The share of one connection to the port for Redis clients. All connections with one token use one client of the cluster, so a leader
// cannot tell them apart: they need their shares before that client.
import type { CommandShare, CommandSize } from '@quorate/protocol'
import { redisCommandCost } from './cost.ts'
import type { Ticket } from './scheduler.ts'
import type { Share } from './share.ts'

export class RedisShare implements CommandShare {
  readonly #share: Share
  readonly #now: () => number
  readonly #nameOf: (token: string) => string | null

  constructor(share: Share, now: () => number, nameOf: (token: string) => string | null) {
    this.#share = share
    this.#now = now
    this.#nameOf = nameOf
  }

  get heldMs(): number {
    return Math.round(this.#share.heldMs)
  }

  useToken(token: string | null): void {
    this.#share.useToken(token === null ? null : this.#nameOf(token))
  }

  asksAlone(): boolean {
    return this.#share.asksAlone(this.#now())
  }

  carryOut<Reply>({ kind, words, bytes }: CommandSize, run: () => Promise<Reply>): Promise<Reply> {
    const share = this.#share
    const [cost, now] = [redisCommandCost(words, bytes), this.#now()]
    const counted = (ticket: Ticket): Promise<Reply> => run().finally(() => share.end(ticket, kind))
    const ticket = share.tryBegin(cost, now)
    if (ticket !== null) return counted(ticket)
    // The port bounds the commands that it has read, and Redis clients do not repeat a refused command. Only the end of the connection or of the
    // node ends the wait.
    return new Promise((resolve) =>
      share.wait(
        { cost, bytes: 0, begin: (given) => resolve(counted(given)), refuse: () => resolve(run()) },
        now,
      ),
    )
  }

  close(): void {
    this.#share.close()
  }
}
