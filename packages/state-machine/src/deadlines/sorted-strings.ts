// A set of Latin-1 strings that are added in ascending order. The strings share one buffer, so that a million of them cost the garbage
// collector nothing.

const FIRST_BYTES = 256

export class SortedStrings {
  #bytes: Uint8Array = new Uint8Array(0)
  /** String n ends at `#ends[n]` in `#bytes`, and begins where the string before it ends. */
  readonly #ends: number[] = []
  /** The greatest string, or the empty string, which cannot be a member. */
  #last = ''

  get size(): number {
    return this.#ends.length
  }

  /** Adds `text` if it is greater than every string in the set. Otherwise returns false. */
  append(text: string): boolean {
    if (text <= this.#last) return false
    const start = this.#ends.at(-1) ?? 0
    const end = start + text.length
    if (end > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(FIRST_BYTES, 2 * end))
      larger.set(this.#bytes)
      this.#bytes = larger
    }
    for (let at = 0; at < text.length; at++) this.#bytes[start + at] = text.charCodeAt(at)
    this.#ends.push(end)
    this.#last = text
    return true
  }

  has(text: string): boolean {
    if (text > this.#last) return false
    let low = 0
    let high = this.size
    while (low < high) {
      const middle = (low + high) >>> 1
      const order = this.#compare(middle, text)
      if (order === 0) return true
      if (order < 0) low = middle + 1
      else high = middle
    }
    return false
  }

  /** Yields the bytes of each string in ascending order, as views that never change. */
  *bytes(): Generator<Uint8Array> {
    let start = 0
    for (const end of this.#ends) {
      yield this.#bytes.subarray(start, end)
      start = end
    }
  }

  /** Returns a negative number if string `index` sorts before `text`, and 0 if they are equal. */
  #compare(index: number, text: string): number {
    const start = index === 0 ? 0 : (this.#ends[index - 1] ?? 0)
    const length = (this.#ends[index] ?? 0) - start
    for (let at = 0; at < length && at < text.length; at++) {
      const difference = (this.#bytes[start + at] ?? 0) - text.charCodeAt(at)
      if (difference !== 0) return difference
    }
    return length - text.length
  }
}
