/** A binary min-heap that allows duplicates. */
export class MinHeap<Item> {
  readonly #items: Item[] = []
  readonly #isLess: (left: Item, right: Item) => boolean

  constructor(isLess: (left: Item, right: Item) => boolean) {
    this.#isLess = isLess
  }

  peek(): Item | undefined {
    return this.#items[0]
  }

  push(item: Item): void {
    const items = this.#items
    let at = items.length
    items.push(item)
    while (at > 0) {
      const parent = (at - 1) >> 1
      const above = items[parent]
      if (above === undefined || !this.#isLess(item, above)) break
      items[at] = above
      at = parent
    }
    items[at] = item
  }

  pop(): Item | undefined {
    const items = this.#items
    const [first] = items
    const last = items.pop()
    if (last === undefined || items.length === 0) return first
    let at = 0
    for (;;) {
      const left = 2 * at + 1
      const leftItem = items[left]
      if (leftItem === undefined) break
      const rightItem = items[left + 1]
      const isRight = rightItem !== undefined && this.#isLess(rightItem, leftItem)
      const smallest = isRight ? rightItem : leftItem
      if (!this.#isLess(smallest, last)) break
      items[at] = smallest
      at = isRight ? left + 1 : left
    }
    items[at] = last
    return first
  }
}
