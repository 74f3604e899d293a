// Finds a queue by its id. Each call adds and removes one. A `Map` rebuilds its table again and again under such use, which made a
// `get` about a tenth dearer.

export interface TableEntry<Entry> {
  readonly id: number
  nextInBucket: Entry | null
}

/** Must be a power of two. */
const BUCKETS_MIN = 1_024
/** An empty table gives back the memory of a huge batch, but does not grow anew for each ordinary one. */
const BUCKETS_KEPT = 16_384

export class QueueTable<Entry extends TableEntry<Entry>> {
  size = 0
  #buckets: (Entry | null)[] = emptyBuckets(BUCKETS_MIN)

  get(id: number): Entry | null {
    let entry = this.#buckets[id & (this.#buckets.length - 1)] ?? null
    while (entry !== null && entry.id !== id) entry = entry.nextInBucket
    return entry
  }

  add(entry: Entry): Entry {
    if (this.size === this.#buckets.length) {
      const entries = this.entries()
      this.#buckets = emptyBuckets(4 * this.size)
      for (const old of entries) this.#insert(old)
    }
    this.size += 1
    this.#insert(entry)
    return entry
  }

  #insert(entry: Entry): void {
    const at = entry.id & (this.#buckets.length - 1)
    entry.nextInBucket = this.#buckets[at] ?? null
    this.#buckets[at] = entry
  }

  delete(entry: Entry): void {
    const at = entry.id & (this.#buckets.length - 1)
    let previous = this.#buckets[at] ?? null
    if (previous === entry) this.#buckets[at] = entry.nextInBucket
    else {
      while (previous !== null && previous.nextInBucket !== entry) previous = previous.nextInBucket
      if (previous !== null) previous.nextInBucket = entry.nextInBucket
    }
    entry.nextInBucket = null
    this.size -= 1
    if (this.size === 0 && this.#buckets.length > BUCKETS_KEPT) this.#buckets = emptyBuckets(BUCKETS_MIN)
  }

  entries(): Entry[] {
    const entries = []
    for (const first of this.#buckets)
      for (let entry = first; entry !== null; entry = entry.nextInBucket) entries.push(entry)
    return entries
  }
}

const emptyBuckets = (length: number): null[] => Array.from({ length }, () => null)
