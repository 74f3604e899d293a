// Holds input that waits behind other commands. One buffer that doubles would need twice the memory, and copy megabytes in one step.
import assert from 'node:assert/strict'
import { ChunkWriter } from './chunk-writer.ts'

export class InputBacklog {
  bytes = 0
  /** Joins short chunks, each of which would take far more memory than its length. */
  readonly #newer = new ChunkWriter()
  /** The chunks before those of `#newer`, with the oldest last. */
  #older: Buffer[] = []

  /** The caller must not modify the chunk afterwards. */
  add(chunk: Buffer): void {
    this.#newer.bytes(chunk, 0, chunk.length)
    this.bytes += chunk.length
  }

  /** Returns all chunks in their order, and keeps them. */
  peek(): Buffer[] {
    this.#older = [...this.#newer.take().toReversed(), ...this.#older]
    return this.#older.toReversed()
  }

  /** Removes the oldest bytes. */
  take(): Buffer {
    if (this.#older.length === 0) this.#older = this.#newer.take().toReversed()
    const chunk = this.#older.pop() ?? assert.fail('the backlog is empty')
    this.bytes -= chunk.length
    return chunk
  }
}
