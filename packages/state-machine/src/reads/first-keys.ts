// Keeps the keys that come first in the order of a scan, out of keys that arrive in any order and perhaps twice.
import type { ScanCursor } from '@quorate/protocol'
import { keyFromName, keyName } from '../entries/key-name.ts'
import { PAGE_BYTES } from './page-reader.ts'

export class FirstKeys {
  readonly #limit: number
  /** Each is the slot in two characters and then the key's name, so that the order of strings is that of a scan. At most two pages. */
  #names: string[] = []
  #bytes = 0
  /** Null while no key has been dropped. Invariant: every key up to this one is in `#names`. */
  #last: string | null = null

  constructor(limit: number) {
    this.#limit = limit
  }

  add(slot: number, key: Uint8Array): void {
    const name = String.fromCodePoint(slot >> 8, slot & 0xff) + keyName(key)
    if (this.#last !== null && name > this.#last) return
    this.#bytes += name.length
    if (this.#names.push(name) >= 2 * this.#limit || this.#bytes >= 2 * PAGE_BYTES) this.#trim()
  }

  /** Returns the position of each key of the page, in order. `next` is null if the page has all keys. */
  page(): { readonly positions: readonly ScanCursor[]; readonly next: ScanCursor | null } {
    this.#trim()
    return {
      positions: this.#names.map(positionOf),
      next: this.#last === null ? null : positionOf(this.#last),
    }
  }

  #trim(): void {
    const sorted = this.#names.toSorted()
    this.#names = []
    this.#bytes = 0
    let previous = ''
    for (const name of sorted) {
      if (name === previous) continue
      if (this.#names.length === this.#limit || this.#bytes >= PAGE_BYTES) {
        this.#last = previous
        return
      }
      this.#names.push(name)
      this.#bytes += name.length
      previous = name
    }
  }
}

const positionOf = (name: string): ScanCursor => ({
  slot: (name.charCodeAt(0) << 8) | name.charCodeAt(1),
  after: keyFromName(name.slice(2)),
})
