// Follows the cluster's tokens for one port.
//
// Commands such as SCRIPT FLUSH reach no shard, so the port checks tokens against its node's plan: at AUTH, and for all connections when
// the plan changes. It also closes the pooled client of a revoked token. Until the node has heard the plan from the cluster, the port
// refuses no token itself, and AUTH waits for the pooled client to connect.
import { type PortAccess, QuorateError } from '@quorate/protocol'

export interface PortTokensDeps {
  readonly access: PortAccess | undefined
  /** Called when a token may have been revoked. */
  readonly changed: () => void
  readonly after: (ms: number, run: () => void) => void
}

/** A new token may reach its application sooner than this node. Quorate's own client waits as long. */
const NEW_TOKEN_MS = 1_000

export class PortTokens {
  readonly #deps: PortTokensDeps
  /** Each leaves the set after `NEW_TOKEN_MS` at the latest. */
  readonly #waiters = new Set<{ readonly token: string; readonly resolve: () => void }>()

  constructor(deps: PortTokensDeps) {
    this.#deps = deps
    deps.access?.watchTokens(() => {
      for (const { token, resolve } of this.#waiters) if (!this.isRefused(token)) resolve()
      deps.changed()
    })
  }

  isRefused(token: string): boolean {
    return this.#deps.access?.refusalOf(token) != null
  }

  /** Waits for a token that the node does not know. @throws QuorateError `NOT_ALLOWED` if the token has not arrived in time. */
  async whenKnown(token: string): Promise<void> {
    if (!this.isRefused(token)) return
    await new Promise<void>((resolve) => {
      const waiter = { token, resolve }
      this.#waiters.add(waiter)
      this.#deps.after(NEW_TOKEN_MS, () => {
        this.#waiters.delete(waiter)
        resolve()
      })
    })
    const reason = this.#deps.access?.refusalOf(token)
    if (reason != null) throw new QuorateError('NOT_ALLOWED', 'not-done', reason)
  }
}
