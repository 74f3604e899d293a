// The audit log. Refusals are rate-limited, because a refused client may retry in a tight loop.
import type { NodeEvent } from '../../event.ts'

/** The burst size and the sustained rate of logged refusals. */
const BURST = 100
const PER_SECOND = 10

export interface AuditEvent extends NodeEvent {
  /** The name of a token; null for somebody without one. */
  readonly by: string | null
  /** Where the connection comes from. */
  readonly from: string
}

export class AuditLog {
  readonly #now: () => number
  readonly #event: (event: NodeEvent) => void
  #allowance = BURST
  #refilledAt: number
  #suppressed = 0

  /** `now`: monotonic ms. */
  constructor(now: () => number, event: (event: NodeEvent) => void) {
    this.#now = now
    this.#event = event
    this.#refilledAt = now()
  }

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
    const operation = parseOperation(json)
    if (operation === null || operation['do'] === 'view') return
    // Bypass the rate limit, so that a flood of refusals cannot suppress these lines.
    this.#event({ code: 'operation', by, from, operation })
  }
}

/** Token hashes are not secret, but they are useless in a log. */
const withoutHashes = (name: string, value: unknown): unknown => (name === 'hash' ? undefined : value)

function parseOperation(json: string): Record<string, unknown> | null {
  try {
    const value: unknown = JSON.parse(json, withoutHashes)
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : null
  } catch {
    return null
  }
}
