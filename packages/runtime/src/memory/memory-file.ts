// A file of the memory disk: the page cache, the durable bytes, and the writes in between.

/** A power loss keeps or loses each sector by itself. */
const SECTOR_BYTES = 512

interface PendingWrite {
  readonly position: number
  readonly bytes: Uint8Array
}

/** One inode. It exists as long as a name or an open handle refers to it. */
export class MemoryFile {
  #cache: Extent = new Extent()
  #durable: Extent = new Extent()
  /** Written but not synced, oldest first. */
  #pending: PendingWrite[] = []
  /** The number of writes that are no longer pending. */
  #settled = 0

  get size(): number {
    return this.#cache.size
  }

  read(position: number, length: number): Uint8Array {
    return this.#cache.read(position, length)
  }

  write(position: number, bytes: Uint8Array): void {
    this.#cache.write(position, bytes)
    this.#pending.push({ position, bytes: new Uint8Array(bytes) })
  }

  /** The number of writes so far: a sync that begins now covers them. */
  get writes(): number {
    return this.#settled + this.#pending.length
  }

  /**
   * Ends a sync that covered the first `writes` writes; a later sync may have ended before it. Returns the bytes that it made durable.
   */
  commit(writes: number): readonly Uint8Array[] {
    const settled = this.#settle(writes)
    for (const { position, bytes } of settled) this.#durable.write(position, bytes)
    return settled.map(({ bytes }) => bytes)
  }

  /** Fails a sync. As on Linux the pages are clean afterwards, so that no later sync writes them either. */
  failSync(writes: number): void {
    this.#settle(writes)
  }

  /** Loses power: any subset of the sectors of pending writes is kept, some cut at any byte. `draw` gives numbers in [0, 1). */
  losePower(draw: () => number): void {
    for (const write of this.#settle(this.writes)) applyTornWrite(this.#durable, write, draw)
    this.#cache = this.#durable.copy()
  }

  /** Flips bits in the cache and in the durable bytes alike. */
  flip(position: number, mask: number): void {
    for (const extent of [this.#cache, this.#durable]) {
      const [byte] = extent.read(position, 1)
      if (byte !== undefined) extent.write(position, Uint8Array.of(byte ^ mask))
    }
  }

  truncate(size: number): void {
    this.#cache.truncate(size)
    this.#durable.truncate(size)
    this.#settle(this.writes)
  }

  /** Returns an independent file with the same content, for a copy of a directory whose owner does not run. */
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

function applyTornWrite(durable: Extent, { position, bytes }: PendingWrite, draw: () => number): void {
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

/** Bytes that can grow; bytes never written read as zero. */
class Extent {
  #bytes: Uint8Array = new Uint8Array(0)
  size = 0

  read(position: number, length: number): Uint8Array {
    return this.#bytes.slice(position, Math.min(position + length, this.size))
  }

  write(position: number, bytes: Uint8Array): void {
    if (bytes.length === 0) return
    const end = position + bytes.length
    if (end > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(end, this.#bytes.length * 2))
      grown.set(this.#bytes)
      this.#bytes = grown
    }
    this.#bytes.set(bytes, position)
    this.size = Math.max(this.size, end)
  }

  truncate(size: number): void {
    if (size >= this.size) return
    this.#bytes.fill(0, size)
    this.size = size
  }

  copy(): Extent {
    const clone = new Extent()
    clone.#bytes = this.#bytes.slice(0, this.size)
    clone.size = this.size
    return clone
  }
}
