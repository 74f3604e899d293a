// In-process LRU and FIFO caches that serve as a baseline. They get the same accesses as the cluster, and measure entry sizes the same way.
import { LRUCache } from 'lru-cache'

export class LocalCaches {
  /** Maps each key to its size in bytes, and evicts the least recently used key first. */
  readonly #lru: LRUCache<string, number>
  /** An LRU cache whose recency is never updated by reads, so it evicts the oldest key first. */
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

  /** Returns the hit ratio of each cache. */
  ratios(): { readonly lru: number; readonly fifo: number } {
    return { lru: this.#lruHits / this.#accesses, fifo: this.#fifoHits / this.#accesses }
  }
}
