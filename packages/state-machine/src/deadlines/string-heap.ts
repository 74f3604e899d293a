/** A binary min-heap of strings that allows duplicates. */
export class StringHeap {
  readonly #items: string[] = []

  peek(): string | undefined {
    return this.#items[0]
  }

  push(text: string): void {
    const items = this.#items
    let at = items.length
    items.push(text)
    while (at > 0) {
      const parent = (at - 1) >> 1
      const above = items[parent]
      if (above === undefined || above <= text) break
      items[at] = above
      at = parent
    }
    items[at] = text
  }

  pop(): string | undefined {
    const items = this.#items
    const [first] = items
    const last = items.pop()
    if (last === undefined || items.length === 0) return first
    let at = 0
    for (;;) {
      const left = 2 * at + 1
      const leftText = items[left]
      if (leftText === undefined) break
      const rightText = items[left + 1]
      const isRight = rightText !== undefined && rightText < leftText
      const smallest = isRight ? rightText : leftText
      if (smallest >= last) break
      items[at] = smallest
      at = isRight ? left + 1 : left
    }
    items[at] = last
    return first
  }
}
