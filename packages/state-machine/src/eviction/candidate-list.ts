// The keys that a database's policy may evict, for a hand that would otherwise read many other keys to find them
// (docs/internals/eviction.md, "Databases with a policy").
import { keyFromName, keyName } from '../entries/key-name.ts'

/** The size limit of one list (2 MiB), in which a key counts with `NAME_OVERHEAD_BYTES` more than its length. */
const LIST_BYTES_MAX = 2_097_152
const NAME_OVERHEAD_BYTES = 64

export class CandidateList {
  readonly #names = new Set<string>()
  #bytes = 0
  /** The names as of the last `sort`. A key that was added later waits for the next revolution. */
  #sorted: readonly string[] = []

  get size(): number {
    return this.#names.size
  }

  /** Returns false if the key does not fit. */
  add(key: Uint8Array): boolean {
    const { size } = this.#names
    if (this.#names.add(keyName(key)).size > size) this.#bytes += key.length + NAME_OVERHEAD_BYTES
    return this.#bytes <= LIST_BYTES_MAX
  }

  delete(key: Uint8Array): void {
    if (this.#names.delete(keyName(key))) this.#bytes -= key.length + NAME_OVERHEAD_BYTES
  }

  /** Names have one character for each byte, so they sort as the store's keys do. */
  sort(): void {
    this.#sorted = [...this.#names].toSorted()
  }

  /** Returns up to `limit` of the sorted keys after `after`. */
  keysAfter(after: Uint8Array, limit: number): Uint8Array[] {
    const last = keyName(after)
    const first = this.#sorted.findIndex((name) => name > last)
    return first === -1 ? [] : this.#sorted.slice(first, first + limit).map((name) => keyFromName(name))
  }
}
