// The tagged writes that have not taken their moment yet. An invalidation waits for the earlier ones of its tags, because a write whose
// moment came after the invalidation would survive it.
import { EVERY_TAG } from './pending-invalidations.ts'

export class PendingMoments {
  /** By scope and tag. A write is also listed under `EVERY_TAG`. Invariant: no set is empty. */
  readonly #writes = new Map<string, Set<Promise<unknown>>>()

  /** Lists a write until `taken` settles. */
  add(scope: string, tags: readonly string[], taken: Promise<unknown>): void {
    const names = [EVERY_TAG, ...tags].map((tag) => nameOf(scope, tag))
    for (const name of names) this.#writes.set(name, (this.#writes.get(name) ?? new Set()).add(taken))
    const remove = (): void => {
      for (const name of names) {
        const writes = this.#writes.get(name)
        if (writes?.delete(taken) === true && writes.size === 0) this.#writes.delete(name)
      }
    }
    taken.then(remove, remove)
  }

  /** Resolves once the writes that are now listed for these tags have their moments or have failed. Returns null if there are none. */
  before(scope: string, tags: readonly string[]): Promise<unknown> | null {
    if (this.#writes.size === 0) return null
    const writes = new Set(tags.flatMap((tag) => [...(this.#writes.get(nameOf(scope, tag)) ?? [])]))
    return writes.size === 0 ? null : Promise.allSettled(writes)
  }
}

const nameOf = (scope: string, tag: string): string => `${scope.length}/${scope}${tag}`
