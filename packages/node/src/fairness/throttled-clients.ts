// Fair queuing statistics for operators: counters per token, and the clients that were throttled for a long time.
import type { NodeContext } from '../base/context.ts'
import type { HeldToken } from '../measures.ts'
import type { HeldClient } from '../status.ts'
import { RecentClients, TokenCounts } from '../base/client-records.ts'

export class ThrottledClients {
  readonly #event: NodeContext['event']
  readonly #recent: RecentClients<Omit<HeldClient, 'lastMsAgo'>>
  readonly #tokens = new TokenCounts((token) => ({ token, heldMs: 0, waited: 0, refused: 0 }))

  constructor({ now, event }: Pick<NodeContext, 'now' | 'event'>) {
    this.#event = event
    this.#recent = new RecentClients(now)
  }

  get clients(): HeldClient[] {
    return this.#recent.list()
  }

  get tokens(): HeldToken[] {
    return this.#tokens.list()
  }

  /** Returns the token's counters, for the caller to increment. */
  countsOf(token: string | null): { heldMs: number; waited: number; refused: number } {
    return this.#tokens.of(token)
  }

  report(client: Pick<HeldClient, 'address' | 'protocol' | 'token' | 'link'>, heldMs: number): void {
    const { address, protocol, token } = client
    const known = this.#recent.find(address)
    // Log only once per token. Otherwise a program with more connections than the recent list can hold would flood the log.
    if (!this.#recent.list().some((one) => one.token === token))
      this.#event({ code: 'client_held_back', by: token, from: address, protocol })
    this.#recent.note({ ...client, heldMs: (known?.heldMs ?? 0) + Math.round(heldMs) })
  }
}
