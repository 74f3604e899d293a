// The front of the deadline index: sort keys in ascending order. Removing the first key takes constant time, because sweeps do that for
// every entry.

/** Returns what a sort key counts towards the size of a window: 1, or 1 for each 512 bytes of a long one. */
export const weightOf = (text: string): number => text.length >> 9 || 1

export function totalWeight(texts: Iterable<string>): number {
  let weight = 0
  for (const text of texts) weight += weightOf(text)
  return weight
}

export class DeadlineWindow {
  /** Invariant: the total weight of the window's sort keys. */
  weight: number
  /** The window consists of the elements from `#start` on. Earlier elements have been removed. */
  #texts: string[]
  #start = 0

  /** `texts` must be in ascending order. */
  constructor(texts: string[] = []) {
    this.#texts = texts
    this.weight = totalWeight(texts)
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
    this.weight += weightOf(text)
    const last = this.at(Math.max(0, this.length - 1))
    if (last === undefined || last < text) this.#texts.push(text)
    else this.#texts.splice(this.#lowerBound(text), 0, text)
  }

  /** Returns false if `text` is not in the window. */
  remove(text: string): boolean {
    if (this.at(0) === text) {
      this.#removeFirst()
      this.weight -= weightOf(text)
      return true
    }
    const position = this.#lowerBound(text)
    if (this.#texts[position] !== text) return false
    this.#texts.splice(position, 1)
    this.weight -= weightOf(text)
    return true
  }

  /** Keeps the first sort keys until they reach `weight`, and removes and returns the others. */
  truncate(weight: number): string[] {
    let end = this.#start
    for (this.weight = 0; this.weight < weight && end < this.#texts.length; end += 1)
      this.weight += weightOf(this.#texts[end] ?? '')
    return this.#texts.splice(end)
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
