// A file on the in-memory disk: its page cache, its durable bytes, and its unsynced writes.
import { isSharedZeros, SparseBytes } from './sparse-bytes.ts'

/** In a power loss, each sector is kept or lost independently. */
const SECTOR_BYTES = 512

interface PendingWrite {
  readonly position: number
  readonly bytes: Uint8Array
}

/** One inode. It exists as long as a name or an open handle refers to it. */
export class MemoryFile {
  #cache: SparseBytes = new SparseBytes()
  #durable: SparseBytes = new SparseBytes()
  /** The unsynced writes, oldest first. */
  #pending: PendingWrite[] = []
  /** The number of writes that are no longer pending. */
  #settled = 0

  get size(): number {
    return this.#cache.size
  }

  read(position: number, length: number, memory?: Uint8Array): Uint8Array {
    return this.#cache.read(position, length, memory)
  }

  write(position: number, bytes: Uint8Array): void {
    this.#cache.write(position, bytes)
    this.#pending.push({ position, bytes: isSharedZeros(bytes) ? bytes : new Uint8Array(bytes) })
  }

  /** The number of writes so far. A sync that starts now covers all of them. */
  get writes(): number {
    return this.#settled + this.#pending.length
  }

  /**
   * Completes a sync that covered the first `writes` writes, and returns the bytes that it made durable. Syncs may complete out of order.
   */
  commit(writes: number): readonly Uint8Array[] {
    const settled = this.#settle(writes)
    for (const { position, bytes } of settled) this.#durable.write(position, bytes)
    return settled.map(({ bytes }) => bytes)
  }

  /** Simulates a failed sync. As on Linux, the pages are marked clean afterwards, so later syncs do not write them either. */
  failSync(writes: number): void {
    this.#settle(writes)
  }

  /**
   * Simulates a power loss. Any subset of the sectors of pending writes may survive, and a write may be cut off at any byte. `draw` returns
   * numbers in [0, 1).
   */
  losePower(draw: () => number): void {
    for (const write of this.#settle(this.writes)) applyTornWrite(this.#durable, write, draw)
    this.#cache = this.#durable.copy()
  }

  /** Flips bits in the cache and in the durable bytes alike. */
  flip(position: number, mask: number): void {
    for (const content of [this.#cache, this.#durable]) {
      const [byte] = content.read(position, 1)
      if (byte !== undefined) content.write(position, Uint8Array.of(byte ^ mask))
    }
  }

  truncate(size: number): void {
    this.#cache.truncate(size)
    this.#durable.truncate(size)
    this.#settle(this.writes)
  }

  /** Returns an independent file with the same content. Used to copy a directory while its process is not running. */
  copy(): MemoryFile {
    const clone = new MemoryFile()
    clone.#cache = this.#cache.copy()
    clone.#durable = this.#durable.copy()
    clone.#pending = [...this.#pending]
    return clone
  }

  #settle(writes: number): PendingWrite[] {
    const settled = this.#pending.splice(0, Math.max(0, writes - this.#settled))
    this.#settled += settled.length
    return settled
  }
}

function applyTornWrite(durable: SparseBytes, { position, bytes }: PendingWrite, draw: () => number): void {
  const roll = draw()
  if (roll < 0.25) return
  if (roll < 0.45) return durable.write(position, bytes)
  if (roll < 0.7) return durable.write(position, bytes.subarray(0, Math.floor(draw() * (bytes.length + 1))))
  for (let from = 0; from < bytes.length;) {
    const to = Math.min(bytes.length, from + SECTOR_BYTES - ((position + from) % SECTOR_BYTES))
    if (draw() < 0.5) durable.write(position + from, bytes.subarray(from, to))
    from = to
  }
}
