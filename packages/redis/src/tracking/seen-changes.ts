// Remembers changes that will be reported a second time, by a write's result and by the watch. Forgetting one is safe, because it only
// causes a needless invalidation.
import { KeySet } from '@quorate/protocol'

const CHANGES_MAX = 1_024
const BYTES_MAX = 65_536

export class SeenChanges {
  /** Each is a version and a key. The oldest comes first. */
  readonly #changes = new KeySet<string>()
  #bytes = 0

  add(key: string, version: number): void {
    const change = `${version} ${key}`
    if (this.#changes.has(change)) return
    this.#changes.add(change)
    this.#bytes += change.length
    for (const oldest of this.#changes) {
      if (this.#changes.size <= CHANGES_MAX && this.#bytes <= BYTES_MAX) return
      this.#delete(oldest)
    }
  }

  /** Forgets the change, and returns true if it was known. */
  take(key: string, version: number): boolean {
    return this.#changes.size > 0 && this.#delete(`${version} ${key}`)
  }

  /** Call this after a gap, because a recovery may give out a version again. */
  clear(): void {
    this.#changes.clear()
    this.#bytes = 0
  }

  #delete(change: string): boolean {
    const wasKnown = this.#changes.delete(change)
    if (wasKnown) this.#bytes -= change.length
    return wasKnown
  }
}
