// Caches in one process, for comparison: they get the same accesses, and count bytes the same way.
import { LRUCache } from 'lru-cache'

export class LocalCaches {
  /** The bytes of each key; the least recently used key goes first. */
  readonly #lru: LRUCache<string, number>
  /** The same library, but never told of a read, so that the oldest key goes first. */
  readonly #fifo: LRUCache<string, number>
  #accesses = 0
  #lruHits = 0
  #fifoHits = 0

  constructor(bytesMax: number) {
    const options = { maxSize: bytesMax, sizeCalculation: (bytes: number) => bytes }
    this.#lru = new LRUCache(options)
    this.#fifo = new LRUCache(options)
  }

  /** Reads a key, and writes it if it is missing. */
  access(key: string, bytes: number): void {
    this.#accesses += 1
    if (this.#lru.get(key) === undefined) this.#lru.set(key, bytes)
    else this.#lruHits += 1
    if (this.#fifo.has(key)) this.#fifoHits += 1
    else this.#fifo.set(key, bytes)
  }

  /** Returns the share of all accesses that hit, for each cache. */
  ratios(): { readonly lru: number; readonly fifo: number } {
    return { lru: this.#lruHits / this.#accesses, fifo: this.#fifoHits / this.#accesses }
  }
}
