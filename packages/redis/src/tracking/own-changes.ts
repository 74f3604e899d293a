// Remembers the changes of a connection's answered writes until the watch reports them. Forgetting one is safe, because it only causes a
// needless invalidation.
import { KeyMap, type VersionRange } from '@quorate/protocol'

/** A connection has at most 256 commands in flight, so this leaves room for the changes that the watch has not reported yet. */
const RANGES_MAX = 1_024
const KEY_BYTES_MAX = 65_536

export const includes = ({ after, upTo }: VersionRange, version: number): boolean =>
  after < version && version <= upTo

/** A write changes each of its keys at most once, so a range stands for one change of a key, or for none. */
export class OwnChanges {
  /** The oldest key comes first. Invariant: no list is empty. */
  readonly #ranges = new KeyMap<string, VersionRange[]>()
  #count = 0
  #keyBytes = 0

  add(key: string, range: VersionRange): void {
    const ranges = this.#ranges.get(key)
    if (ranges === undefined) {
      this.#ranges.set(key, [range])
      this.#keyBytes += key.length
    } else ranges.push(range)
    this.#count += 1
    if (!this.#isFull) return
    for (const [oldest, { length }] of this.#ranges) {
      this.#count -= length
      this.#forget(oldest)
      if (!this.#isFull) return
    }
  }

  /** Forgets the change, and returns true if it was the connection's own. */
  take(key: string, version: number): boolean {
    const ranges = this.#ranges.get(key)
    const at = ranges?.findIndex((range) => includes(range, version)) ?? -1
    if (ranges === undefined || at === -1) return false
    ranges.splice(at, 1)
    this.#count -= 1
    if (ranges.length === 0) this.#forget(key)
    return true
  }

  /** Call this after a gap, because a recovery may give out a version again. */
  clear(): void {
    this.#ranges.clear()
    this.#count = this.#keyBytes = 0
  }

  get #isFull(): boolean {
    return this.#count > RANGES_MAX || this.#keyBytes > KEY_BYTES_MAX
  }

  #forget(key: string): void {
    this.#ranges.delete(key)
    this.#keyBytes -= key.length
  }
}
