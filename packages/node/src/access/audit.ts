// The audit log of clients' operations and refused attempts. Refusal lines are rate-limited, because a refused client may retry immediately
// and indefinitely.
import type { NodeEvent } from '../event.ts'
import { parseObject } from '../base/json.ts'

/** Rate limit for refusal lines: the burst size and the sustained lines per second. */
const BURST = 100
const PER_SECOND = 10

export interface AuditEvent extends NodeEvent {
  /** The token's name, or null for a client without a token. */
  readonly by: string | null
  /** The connection's remote address. */
  readonly from: string
}

export class AuditLog {
  readonly #now: () => number
  readonly #event: (event: NodeEvent) => void
  #allowance = BURST
  #refilledAt: number
  #suppressed = 0

  /** `now` returns monotonic time in ms. */
  constructor(now: () => number, event: (event: NodeEvent) => void) {
    this.#now = now
    this.#event = event
    this.#refilledAt = now()
  }

  /** Logs a refusal, subject to the rate limit. */
  logRefusal(event: AuditEvent): void {
    const now = this.#now()
    this.#allowance = Math.min(BURST, this.#allowance + ((now - this.#refilledAt) / 1_000) * PER_SECOND)
    this.#refilledAt = now
    if (this.#allowance < 1) {
      this.#suppressed += 1
      return
    }
    this.#allowance -= 1
    const suppressed = this.#suppressed === 0 ? {} : { leftOut: this.#suppressed }
    this.#suppressed = 0
    this.#event({ ...event, ...suppressed })
  }

  /** Logs an operation that changes the cluster, before it is executed. `json` is untrusted client input. */
  operation(json: string, by: string | null, from: string): void {
    const operation = parseObject(json, withoutHashes)
    if (operation === null || operation['do'] === 'view') return
    // Operations bypass the rate limit, so that a flood of refusals cannot suppress them.
    this.#event({ code: 'operation', by, from, operation })
  }
}

/** Token hashes are not secret, but they are useless to a reader of the log. */
const withoutHashes = (name: string, value: unknown): unknown => (name === 'hash' ? undefined : value)
