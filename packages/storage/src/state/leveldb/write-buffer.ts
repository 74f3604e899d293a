// A write buffer whose size can change while the database is open (docs/internals/storage.md, "Bytes written"). LevelDB fixes its own size
// when it opens, so the engine gives it a size that is never reached, and asks for each flush.

/** The memory that LevelDB needs for a row in its write buffer, besides the key and the value. */
export const ROW_OVERHEAD_BYTES = 32
/** Far fewer than `CHAIN_ROWS`, because the chain of batch numbers must cover every batch that is only in LevelDB's logs. */
export const BATCHES_MAX = 16_384

export class WriteBuffer {
  readonly #bytesMin: number
  readonly #bytesMax: number
  readonly #flush: () => Promise<void>
  #capacityBytes: number
  /** The bytes and batches that were written since the last flush began. */
  #bytes = 0
  #batches = 0
  #flushing: Promise<void> = Promise.resolve()

  /** `flush` makes LevelDB write its buffer to a table, and must not reject. */
  constructor(bytesMin: number, bytesMax: number, flush: () => Promise<void>) {
    this.#bytesMin = bytesMin
    this.#bytesMax = bytesMax
    this.#flush = flush
    this.#capacityBytes = bytesMin
  }

  resize(bytes: number): void {
    this.#capacityBytes = Math.min(this.#bytesMax, Math.max(this.#bytesMin, bytes))
  }

  /**
   * Counts a batch that was written, and starts a flush if the buffer is full. Waits for the previous flush first, so that at most two
   * buffers are in memory, and flushes occupy at most one thread of the pool that also syncs the log.
   */
  async written(bytes: number): Promise<void> {
    this.#bytes += bytes
    this.#batches += 1
    if (this.#bytes < this.#capacityBytes && this.#batches < BATCHES_MAX) return
    await this.#startFlush()
  }

  /** Flushes the buffer however little it holds, and resolves when no flush is running. */
  async drain(): Promise<void> {
    await this.#startFlush()
    return this.#flushing
  }

  async #startFlush(): Promise<void> {
    await this.#flushing
    this.#bytes = 0
    this.#batches = 0
    this.#flushing = this.#flush()
  }
}
