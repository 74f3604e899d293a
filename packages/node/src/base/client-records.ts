// Bounded records of what clients have done, for the status and the metrics.

/** The status names the last this many clients, for ten minutes. */
const CLIENTS_MAX = 16
const RETENTION_MS = 600_000
/** Each token is a series of the metrics, and tokens can be created without end. Further tokens share one name, which no token can have. */
const TOKENS_MAX = 32
const OTHER_TOKENS = '(other)'

/** The newest record for each of the most recent clients. */
export class RecentClients<Info extends { readonly address: string }> {
  readonly #now: () => number
  /** By address, the most recent last. */
  readonly #records = new Map<string, { readonly info: Info; readonly at: number }>()

  /** `now`: monotonic ms. */
  constructor(now: () => number) {
    this.#now = now
  }

  find(address: string): Info | undefined {
    const record = this.#records.get(address)
    return record !== undefined && this.#now() - record.at < RETENTION_MS ? record.info : undefined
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
      .filter(({ at }) => now - at < RETENTION_MS)
      .map(({ info, at }) => ({ ...info, lastMsAgo: Math.round(now - at) }))
  }
}

/** Counts for each token. Nothing is ever removed, as the metrics show them as counters. */
export class TokenCounts<Counts extends object> {
  readonly #zero: (token: string) => Counts
  readonly #counts = new Map<string, Counts>()

  constructor(zero: (token: string) => Counts) {
    this.#zero = zero
  }

  /** Returns the token's mutable counters. Clients without a token have the empty name. */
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
