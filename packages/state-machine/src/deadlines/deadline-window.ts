// The front of the deadline index: sort keys in ascending order. They are kept in short blocks, because a key with a short time to live is
// inserted before all those with a longer one, and a single array would move thousands of them for each write.

/** A longer block is split in half. */
export const BLOCK_LENGTH_MAX = 128

/** Returns what a sort key counts towards the size of a window: 1, or 1 for each 512 bytes of a long one. */
export const weightOf = (text: string): number => text.length >> 9 || 1

export function totalWeight(texts: Iterable<string>): number {
  let weight = 0
  for (const text of texts) weight += weightOf(text)
  return weight
}

export class DeadlineWindow {
  /** Invariant: the total weight of the window's sort keys. */
  weight = 0
  /** Invariant: the number of sort keys in all blocks. */
  length = 0
  /** Invariant: the blocks' concatenation ascends. No block is empty, and two neighbours hold more than half of `BLOCK_LENGTH_MAX`. */
  readonly #blocks: string[][] = []

  constructor(texts: readonly string[] = []) {
    for (const text of texts) this.insert(text)
  }

  /** Takes time in proportion to the blocks before `index`. Callers stay near the front. */
  at(index: number): string | undefined {
    let left = index
    for (const block of this.#blocks) {
      if (left < block.length) return block[left]
      left -= block.length
    }
    return undefined
  }

  /** For tests of the invariant, on which only speed depends. */
  blockLengths(): number[] {
    return this.#blocks.map((block) => block.length)
  }

  toArray(): string[] {
    return this.#blocks.flat()
  }

  insert(text: string): void {
    this.weight += weightOf(text)
    this.length += 1
    const blocks = this.#blocks
    const isLast = (blocks.at(-1)?.at(-1) ?? '') < text
    const at = isLast ? blocks.length - 1 : this.#blockFor(text)
    const block = blocks.at(at)
    if (block === undefined) return void blocks.push([text])
    if (isLast) block.push(text)
    else block.splice(lowerBound(block, text), 0, text)
    if (block.length > BLOCK_LENGTH_MAX) blocks.splice(at + 1, 0, block.splice(BLOCK_LENGTH_MAX / 2))
  }

  /** Returns false if `text` is not in the window. */
  remove(text: string): boolean {
    // Sweeps remove the first key, so it needs no search.
    const isFirst = this.at(0) === text
    const at = isFirst ? 0 : this.#blockFor(text)
    const block = this.#blocks[at] ?? []
    const position = isFirst ? 0 : lowerBound(block, text)
    if (block[position] !== text) return false
    if (isFirst) block.shift()
    else block.splice(position, 1)
    this.weight -= weightOf(text)
    this.length -= 1
    if (block.length === 0) this.#blocks.splice(at, 1)
    this.#mergeIfShort(at)
    if (at > 0) this.#mergeIfShort(at - 1)
    return true
  }

  /** Keeps the first sort keys until they reach `weight`, and removes and returns the others. */
  truncate(weight: number): string[] {
    this.weight = 0
    this.length = 0
    const dropped: string[] = []
    for (const block of this.#blocks.splice(0))
      for (const text of block) {
        if (this.weight < weight) this.insert(text)
        else dropped.push(text)
      }
    return dropped
  }

  /** Merges a block with the next. Otherwise removals could leave a block for each key, and `at` would visit them all. */
  #mergeIfShort(at: number): void {
    const block = this.#blocks[at]
    const next = this.#blocks[at + 1]
    if (block !== undefined && next !== undefined && block.length + next.length <= BLOCK_LENGTH_MAX / 2)
      this.#blocks.splice(at, 2, block.concat(next))
  }

  /** Returns the index of the first block whose last key is not below `text`, or else that of the last block. */
  #blockFor(text: string): number {
    let low = 0
    let high = this.#blocks.length - 1
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#blocks[middle]?.at(-1) ?? '') < text) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** Returns the index at which `text` is, or would be inserted. */
function lowerBound(texts: readonly string[], text: string): number {
  let low = 0
  let high = texts.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((texts[middle] ?? '') < text) low = middle + 1
    else high = middle
  }
  return low
}
