// The keys that KEYS and SCAN in a script choose from (docs/internals/programs.md, "Limits").
//
// A large program asks its host once for each literal prefix, and sorts the keys by their CRC-32, which is the cursor. Each step looks up
// the program's own writes for the keys that it visits. Keys that the program has created join the listing when a scan begins.
import { crc32 } from 'node:zlib'
import { bufferOf, KeySet, type ScannedKey } from '@quorate/protocol'

export type ListedKind = ScannedKey['kind']

export interface ListedKey {
  readonly key: Buffer
  /** The key in Latin-1. */
  readonly name: string
  /** It has 32 bits, so a cursor survives Lua's conversion of numbers to 14 digits. */
  readonly hash: number
  /** The kind before the program, or null if the program has created the key. */
  readonly kind: ListedKind | null
}

/** The keys with one prefix that exist or have existed during a program. */
export class KeyListing {
  /** In the order of their hashes, which no other key affects. A cursor is a hash, so it stays valid whatever is deleted. */
  readonly keys: ListedKey[] = []
  readonly #names = new KeySet<string>()

  /** Returns the number of keys that were new. */
  add(keys: readonly { readonly key: Uint8Array; readonly kind: ListedKind | null }[]): number {
    const { length } = this.keys
    for (const { key: bytes, kind } of keys) {
      const key = bufferOf(bytes)
      const name = key.toString('latin1')
      if (this.#names.has(name)) continue
      this.#names.add(name)
      this.keys.push({ key, name, kind, hash: crc32(key) })
    }
    if (this.keys.length > length)
      this.keys.sort((left, right) => left.hash - right.hash || left.key.compare(right.key))
    return this.keys.length - length
  }

  /** Returns the number of keys with a smaller hash. */
  rankOf(hash: number): number {
    let low = 0
    for (let high = this.keys.length; low < high;) {
      const middle = (low + high) >>> 1
      if ((this.keys[middle]?.hash ?? Infinity) < hash) low = middle + 1
      else high = middle
    }
    return low
  }
}
