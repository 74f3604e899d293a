// Remembers when each token was last used at this node, since the start of the process.

interface TokenUse {
  readonly name: string
  readonly usedMsAgo: number
}

export class TokenUses {
  readonly #now: () => number
  readonly #startedAt: number
  /** Keyed by token name. The map is bounded because the plan limits the number of tokens. */
  readonly #usedAt = new Map<string, number>()

  /** `now` returns monotonic time in ms. */
  constructor(now: () => number) {
    this.#now = now
    this.#startedAt = now()
  }

  record(name: string | null, usedAt: number = this.#now()): void {
    if (name !== null && usedAt > (this.#usedAt.get(name) ?? -Infinity)) this.#usedAt.set(name, usedAt)
  }

  /** Forgets tokens that were revoked. */
  retain(names: ReadonlySet<string>): void {
    for (const name of this.#usedAt.keys()) if (!names.has(name)) this.#usedAt.delete(name)
  }

  /** `knownMs` is how long token uses have been recorded. */
  report(): { readonly knownMs: number; readonly used: readonly TokenUse[] } {
    const now = this.#now()
    return {
      knownMs: Math.round(now - this.#startedAt),
      used: [...this.#usedAt].map(([name, usedAt]) => ({ name, usedMsAgo: Math.round(now - usedAt) })),
    }
  }
}
