/**
 * Passes the full chunks of merged overlays on to the next overlays of a node. An overlay lives for seconds, so only a full garbage
 * collection would free its memory, and V8 starts one whenever such memory has grown by some megabytes.
 *
 * The chunks are not cut from the slabs of `ChunkPool`, which would drain a slab after every checkpoint. So a discarded overlay need not
 * return its chunks, and a checkpoint can still read them.
 */
import { CHUNK_UNITS, type ChunkSource, type RecordChunk, recordChunk } from './record-chunk.ts'

export class SpareChunks implements ChunkSource {
  readonly growth = 1
  readonly draining = null
  /** Taken from the end. Invariant: no table refers to one of these buffers. */
  readonly #buffers: ArrayBufferLike[] = []
  /** This many buffers at the start have been spare ever since the last `trim`. */
  #unused = 0

  take(): RecordChunk {
    const buffer = this.#buffers.pop()
    this.#unused = Math.min(this.#unused, this.#buffers.length)
    return recordChunk(CHUNK_UNITS, buffer)
  }

  release({ floats }: RecordChunk): void {
    if (floats.length === CHUNK_UNITS) this.#buffers.push(floats.buffer)
  }

  /**
   * Gives up the chunks that no overlay has needed since the last call. The host calls this once for each checkpoint, so overlays and spare
   * chunks together take no more memory than the overlays recently did.
   */
  trim(): void {
    this.#buffers.splice(0, this.#unused)
    this.#unused = this.#buffers.length
  }
}
