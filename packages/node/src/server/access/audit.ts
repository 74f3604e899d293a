// Lines of the log that say who did or wanted what. The rate of refusals is bounded: whoever meets one may ask again at once, for ever.
import type { NodeEvent } from '../../event.ts'

/** Lines that may come at once, and how many a second after that. */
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

  /** Tells of a refusal. */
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

  /** Tells of an operation that changes the cluster, before it is carried out. `json` comes from a client. */
  operation(json: string, by: string | null, from: string): void {
    const operation = parseOperation(json)
    if (operation === null || operation['do'] === 'view') return
    // Whoever is refused all the time must not push these lines out.
    this.#event({ code: 'operation', by, from, operation })
  }
}

/** Hashes of tokens are no secrets, and yet of no use to whoever reads a log. */
const withoutHashes = (name: string, value: unknown): unknown => (name === 'hash' ? undefined : value)

function parseOperation(json: string): Record<string, unknown> | null {
  try {
    const value: unknown = JSON.parse(json, withoutHashes)
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : null
  } catch {
    return null
  }
}
