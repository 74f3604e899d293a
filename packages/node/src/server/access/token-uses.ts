// Remembers when each token was last used at this node, since the start of the process.

interface TokenUse {
  readonly name: string
  readonly usedMsAgo: number
}

export class TokenUses {
  readonly #now: () => number
  readonly #startedAt: number
  /** By the names of tokens, of which the plan has a bounded number. */
  readonly #usedAt = new Map<string, number>()

  /** `now`: monotonic ms. */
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

  /** `knownMs`: for how long uses have been noted. */
  report(): { readonly knownMs: number; readonly used: readonly TokenUse[] } {
    const now = this.#now()
    return {
      knownMs: Math.round(now - this.#startedAt),
      used: [...this.#usedAt].map(([name, usedAt]) => ({ name, usedMsAgo: Math.round(now - usedAt) })),
    }
  }
}
