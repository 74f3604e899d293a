// Remembers keys as a Bloom filter with one hash, so that its memory does not grow with the keys.

/** 16 MiB. At a million keys, the filter takes fewer than one in a hundred other keys for added. */
const BITS_LOG2 = 27
const FNV_OFFSET_BASIS = 0x81_1c_9d_c5
const FNV_PRIME = 0x01_00_01_93

export class KeyFilter {
  readonly #bits = Buffer.alloc(2 ** BITS_LOG2 / 8)

  add(database: number, key: string): void {
    const bit = bitOf(database, key)
    this.#bits[bit >>> 3] = (this.#bits[bit >>> 3] ?? 0) | (1 << (bit & 7))
  }

  /** Returns false only for a key that was certainly not added. */
  mayHave(database: number, key: string): boolean {
    const bit = bitOf(database, key)
    return ((this.#bits[bit >>> 3] ?? 0) & (1 << (bit & 7))) !== 0
  }
}

const bitOf = (database: number, key: string): number =>
  hashOf(key, hashOf(`${database}:`)) & (2 ** BITS_LOG2 - 1)

/** Hashes with FNV-1a, and folds the upper bits into the lower ones, which it mixes badly. */
export function hashOf(text: string, seed: number = FNV_OFFSET_BASIS): number {
  let hash = seed
  for (let at = 0; at < text.length; at += 1) hash = Math.imul(hash ^ (text.codePointAt(at) ?? 0), FNV_PRIME)
  return (hash ^ (hash >>> BITS_LOG2)) >>> 0
}
