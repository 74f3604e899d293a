// The front of the deadline index: sort keys in ascending order. Removing the first key takes constant time, because sweeps do that for
// every entry.

export class DeadlineWindow {
  /** The window consists of the elements from `#start` on. Earlier elements have been removed. */
  #texts: string[]
  #start = 0

  /** `texts` must be in ascending order. */
  constructor(texts: string[] = []) {
    this.#texts = texts
  }

  get length(): number {
    return this.#texts.length - this.#start
  }

  at(index: number): string | undefined {
    return this.#texts[this.#start + index]
  }

  toArray(): string[] {
    return this.#texts.slice(this.#start)
  }

  insert(text: string): void {
    const last = this.at(Math.max(0, this.length - 1))
    if (last === undefined || last < text) this.#texts.push(text)
    else this.#texts.splice(this.#lowerBound(text), 0, text)
  }

  /** Returns false if `text` is not in the window. */
  remove(text: string): boolean {
    if (this.at(0) === text) {
      this.#removeFirst()
      return true
    }
    const position = this.#lowerBound(text)
    if (this.#texts[position] !== text) return false
    this.#texts.splice(position, 1)
    return true
  }

  /** Removes and returns all sort keys after the first `length`. */
  truncate(length: number): string[] {
    return this.#texts.splice(this.#start + length)
  }

  #removeFirst(): void {
    this.#start += 1
    if (this.#start < this.length) return
    this.#texts = this.toArray()
    this.#start = 0
  }

  /** Returns the index in `#texts` at which `text` is, or would be inserted. */
  #lowerBound(text: string): number {
    let low = this.#start
    let high = this.#texts.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#texts[middle] ?? '') < text) low = middle + 1
      else high = middle
    }
    return low
  }
}
