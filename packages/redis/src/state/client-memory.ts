// Bounds the memory that a node holds for clients that take no replies, as Valkey's `maxmemory-clients` does
// (docs/internals/backpressure.md, "Redis clients that do not read").
//
// The bound covers the input and the replies of these clients, the input behind blocking commands, and the commands of clients that have
// left. A client that keeps reading is not counted, because its commands in flight bound its replies.
import assert from 'node:assert/strict'

/**
 * The bound, in units of the largest command that the node accepts, which follows the node's memory. That makes 3/16 of the memory, up to
 * 384 MiB, and leaves room for the largest reply. At the bound, the connection that holds most is closed.
 */
export const CLIENT_MEMORY_UNITS = 16

export interface MemoryHolder {
  /** Has to close the connection and drop the `bytes` that it holds. They are no longer counted. */
  evict(bytes: number): void
}

export class ClientMemory {
  readonly bytesMax: number
  readonly #held = new Map<MemoryHolder, number>()
  /** The sum of `#held`. Invariant: between two calls it is at most `bytesMax`. */
  #bytes = 0

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax
  }

  get isHalfFull(): boolean {
    return 2 * this.#bytes >= this.bytesMax
  }

  /** Records what the holder has now. Beyond the bound it evicts the largest holders, which may include this one. */
  update(holder: MemoryHolder, bytes: number): void {
    this.#bytes += bytes - (this.#held.get(holder) ?? 0)
    this.#held.set(holder, bytes)
    while (this.#bytes > this.bytesMax) this.#evictLargest()
  }

  release(holder: MemoryHolder): void {
    this.#bytes -= this.#held.get(holder) ?? 0
    this.#held.delete(holder)
    assert(this.#bytes >= 0, 'more bytes were released than held')
  }

  #evictLargest(): void {
    const [holder, bytes] = [...this.#held].reduce((most, one) => (one[1] > most[1] ? one : most))
    this.release(holder)
    holder.evict(bytes)
  }
}
