/**
 * Supplies full chunks to the hot entries of all shards of a node. The chunks are cut from slabs of 32 MiB, because glibc reliably returns
 * only allocations of that size to the system (M_MMAP_THRESHOLD in mallopt(3)). Reusing a chunk also needs no garbage collection.
 *
 * A slab is emptied when the unused chunks add up to one and a half slabs. When the caches have shrunk by an eighth, the node forces the
 * garbage collection that frees the slabs.
 */
import { CHUNK_UNITS, type ChunkSource, type RecordChunk, recordChunk, UNIT_BYTES } from './record-chunk.ts'
import { SpareChunks } from './spare-chunks.ts'

const CHUNK_BYTES = CHUNK_UNITS * UNIT_BYTES
const SLAB_CHUNKS = 32

interface Slab {
  readonly buffer: ArrayBufferLike
  /** The offsets of the unused chunks. The last one is taken first, so that untouched pages stay untouched. */
  readonly free: number[]
}

export class ChunkPool implements ChunkSource {
  /** A long-lived arena grows slowly, because unused room in a chunk counts against no limit. */
  readonly growth: number = 1 / 8
  readonly forOverlays: SpareChunks = new SpareChunks()
  #slabs: Slab[] = []
  /** The slab that should become empty. No chunk is taken from it. */
  #draining: Slab | null = null

  get bytes(): number {
    return this.#slabs.length * SLAB_CHUNKS * CHUNK_BYTES
  }

  get draining(): ArrayBufferLike | null {
    return this.#draining?.buffer ?? null
  }

  take(): RecordChunk {
    const slab = this.#slabs.find((one) => one.free.length > 0 && one !== this.#draining) ?? this.#addSlab()
    return recordChunk(CHUNK_UNITS, slab.buffer, slab.free.pop())
  }

  /** Chunks of other origin are left to the garbage collector. */
  release({ bytes }: RecordChunk): void {
    const slab = this.#slabs.find(({ buffer }) => buffer === bytes.buffer)
    if (slab === undefined) return
    slab.free.push(bytes.byteOffset)
    if (slab.free.length === SLAB_CHUNKS) {
      this.#slabs = this.#slabs.filter((other) => other !== slab)
      if (slab === this.#draining) this.#draining = null
    }
    // With half a slab to spare, the drained records fit into the other slabs even if the tables grow a little meanwhile.
    if (this.#draining === null && this.#freeChunks() >= 1.5 * SLAB_CHUNKS)
      this.#draining = this.#slabs.reduce((most, one) => (one.free.length > most.free.length ? one : most))
  }

  #freeChunks(): number {
    return this.#slabs.reduce((sum, { free }) => sum + free.length, 0)
  }

  #addSlab(): Slab {
    const free = Array.from({ length: SLAB_CHUNKS }, (_, at) => (SLAB_CHUNKS - 1 - at) * CHUNK_BYTES)
    const slab = { buffer: new ArrayBuffer(SLAB_CHUNKS * CHUNK_BYTES), free }
    this.#slabs.push(slab)
    return slab
  }
}
