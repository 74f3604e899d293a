// The latest version that a store has seen of each recent session. The repeat of a failed `destroy` removes only that version, because
// any other may have been written after the call, even for a new session: Fastify reuses ids.

/** A session is read at the start of the request that destroys it, so this only has to exceed the sessions in use during one request. */
const SESSIONS_MAX = 10_000

export class KnownVersions {
  /** Two maps take turns, so that forgetting costs a request nothing. */
  #recent = new Map<string, number>()
  #older = new Map<string, number>()

  of(id: string): number | undefined {
    return this.#recent.get(id) ?? this.#older.get(id)
  }

  /** Returns `result`. Its version is 0 if the session does not exist. */
  note<Result extends { readonly version: number }>(id: string, result: Result): Result {
    // Answers may arrive out of order, and a key's version never decreases.
    if (result.version > 0) this.#recent.set(id, Math.max(result.version, this.of(id) ?? 0))
    if (this.#recent.size >= SESSIONS_MAX) [this.#recent, this.#older] = [new Map(), this.#recent]
    return result
  }
}
