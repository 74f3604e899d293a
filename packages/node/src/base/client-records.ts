// Size-limited records of client activity, for the status and the metrics.
import { RECENT_MS } from './recent-events.ts'

/** The status lists at most this many recent clients, each for ten minutes. */
const CLIENTS_MAX = 16
/**
 * Limits metric cardinality, because each token is a series and any number of tokens can be created. Further tokens are grouped under
 * `OTHER_TOKENS`, which is not a valid token name.
 */
const TOKENS_MAX = 32
const OTHER_TOKENS = '(other)'

/** The newest record for each of the most recent clients. */
export class RecentClients<Info extends { readonly address: string }> {
  readonly #now: () => number
  /** Keyed by client address, with the most recent client last. */
  readonly #records = new Map<string, { readonly info: Info; readonly at: number }>()

  /** `now` returns monotonic time in ms. */
  constructor(now: () => number) {
    this.#now = now
  }

  find(address: string): Info | undefined {
    const record = this.#records.get(address)
    return record !== undefined && this.#now() - record.at < RECENT_MS ? record.info : undefined
  }

  note(info: Info): void {
    this.#records.delete(info.address)
    this.#records.set(info.address, { info, at: this.#now() })
    const [oldest] = this.#records.keys()
    if (oldest !== undefined && this.#records.size > CLIENTS_MAX) this.#records.delete(oldest)
  }

  list(): (Info & { readonly lastMsAgo: number })[] {
    const now = this.#now()
    return [...this.#records.values()]
      .filter(({ at }) => now - at < RECENT_MS)
      .map(({ info, at }) => ({ ...info, lastMsAgo: Math.round(now - at) }))
  }
}

/** Per-token counters. Entries are never removed, because they are exported as monotonic counter metrics. */
export class TokenCounts<Counts extends object> {
  readonly #zero: (token: string) => Counts
  readonly #counts = new Map<string, Counts>()

  constructor(zero: (token: string) => Counts) {
    this.#zero = zero
  }

  /** Returns a token's counters, for the caller to increment. Clients without a token are counted under the empty name. */
  of(name: string | null): Counts {
    const own = name ?? ''
    const token = this.#counts.has(own) || this.#counts.size < TOKENS_MAX ? own : OTHER_TOKENS
    const counts = this.#counts.get(token) ?? this.#zero(token)
    this.#counts.set(token, counts)
    return counts
  }

  list(): Counts[] {
    return [...this.#counts.values()].map((counts) => ({ ...counts }))
  }
}
