// Keeps track of who asks: whether a client is alone, and whether one client takes far more of the window than another.

/** A client, or a token, is alone so long after the last request of another. A health check every few seconds thus keeps shares on. */
export const ALONE_AFTER_MS = 5_000
/** Use is compared over periods of this length. */
export const PERIOD_MS = 100
/** Use is uneven if one client has taken more than so many times as much as another. */
const UNEVEN_FACTOR = 8
/** News of clients elsewhere holds for so long. */
export const NEWS_MS = 600

/** Tells whether anybody else has asked lately. */
export class Company<Asker> {
  #last: Asker | null = null
  #lastAt = -Infinity
  #othersUntil = -Infinity

  /** Notes a request, and returns true if its asker is alone. */
  asks(asker: Asker, now: number): boolean {
    if (asker !== this.#last) {
      this.#othersUntil = this.#lastAt + ALONE_AFTER_MS
      this.#last = asker
    }
    this.#lastAt = now
    return now >= this.#othersUntil
  }
}

export class Census<Client> {
  /** What each client that has asked in the present period has taken of the window. */
  readonly #uses = new Map<Client, number>()
  #endsAt = -Infinity
  /** The least use of the period before; Infinity unless two clients have asked. */
  #least = Infinity
  /** The greatest use of both periods, so that a client counts as heavy from its first burst on. */
  #most = 0
  #elsewhere = { least: Infinity, until: -Infinity }

  /** Notes that a request begins. `cost` is 0 if it does not need the window. */
  note(client: Client, cost: number, now: number): void {
    this.#pass(now)
    const use = (this.#uses.get(client) ?? 0) + cost
    this.#uses.set(client, use)
    this.#most = Math.max(this.#most, use)
  }

  /** Returns the use of the lightest client; null unless several ask, as a single one may be the same client that is heavy elsewhere. */
  least(now: number): number | null {
    this.#pass(now)
    return this.#least === Infinity ? null : this.#least
  }

  /** Notes `least` of another node or port, whose clients feel the load of the clients here. */
  heard(least: number, now: number): void {
    if (!this.hasNews(now) || least <= this.#elsewhere.least)
      this.#elsewhere = { least, until: now + NEWS_MS }
  }

  hasNews(now: number): boolean {
    return now < this.#elsewhere.until
  }

  isUneven(now: number): boolean {
    this.#pass(now)
    const least = Math.min(this.#least, this.hasNews(now) ? this.#elsewhere.least : Infinity)
    return this.#most > UNEVEN_FACTOR * least
  }

  #pass(now: number): void {
    if (now < this.#endsAt) return
    const uses = now < this.#endsAt + PERIOD_MS ? [...this.#uses.values()] : []
    this.#least = uses.length > 1 ? uses.reduce((least, use) => Math.min(least, use)) : Infinity
    this.#most = uses.reduce((most, use) => Math.max(most, use), 0)
    this.#uses.clear()
    this.#endsAt = now + PERIOD_MS
  }
}
