// The tagged writes that have not taken their moment yet. An invalidation waits for the earlier ones of its tags, because a write whose
// moment came after the invalidation would survive it.
import { EVERY_TAG } from './pending-invalidations.ts'

export class PendingMoments {
  /**
   * By scope and tag, a promise that resolves once all listed writes have their moments or have failed. A write is also listed under
   * `EVERY_TAG`. Each write extends the promise, so that an invalidation need not visit thousands of writes.
   */
  readonly #writes = new Map<string, Promise<void>>()

  /** Lists a write until `taken` and the earlier writes have settled. */
  add(scope: string, tags: readonly string[], taken: Promise<unknown>): void {
    const settled = taken.then(ignore, ignore)
    for (const tag of [EVERY_TAG, ...tags]) {
      const name = nameOf(scope, tag)
      const all = this.#writes.get(name)?.then(() => settled) ?? settled
      this.#writes.set(name, all)
      void all.then(() => this.#writes.get(name) === all && this.#writes.delete(name))
    }
  }

  /** Resolves once the writes that are now listed for these tags have their moments or have failed. Returns null if there are none. */
  before(scope: string, tags: readonly string[]): Promise<unknown> | null {
    if (this.#writes.size === 0) return null
    const writes = tags.flatMap((tag) => this.#writes.get(nameOf(scope, tag)) ?? [])
    return writes.length === 0 ? null : Promise.all(writes)
  }
}

const ignore = (): void => undefined

const nameOf = (scope: string, tag: string): string => `${scope.length}/${scope}${tag}`
