// The blocks of memory in which an entry table keeps its records.

/** Records are aligned to units of this size. */
export const UNIT_BYTES = 8
/** The size of a full chunk: 1 MiB. */
export const CHUNK_UNITS = 131_072

export interface RecordChunk {
  readonly bytes: Uint8Array
  /** A view of the same memory with one float per 8-byte unit. */
  readonly floats: Float64Array
  /** A view of the same memory with two words per 8-byte unit. Native byte order is safe because the words never leave the process. */
  readonly words: Int32Array
  /** A view of the same memory for accessing values, which are always little-endian. */
  readonly view: DataView
  /** The number of units that records occupy, from the start of the chunk. */
  used: number
  /** The counted size of the records that were superseded or removed. */
  deadBytes: number
}

/** Supplies an arena with full chunks. */
export interface ChunkSource {
  /** Until its chunks are full ones, a new chunk has about this fraction of the arena's size. */
  readonly growth: number
  /** The memory that the tables should move their records out of, or null. */
  readonly draining: ArrayBufferLike | null
  /** Returns a chunk whose memory may still hold old records. */
  take(): RecordChunk
  /** Takes back a chunk of any size that nothing refers to any more. */
  release(chunk: RecordChunk): void
}

export function recordChunk(
  units: number,
  buffer: ArrayBufferLike = new ArrayBuffer(units * UNIT_BYTES),
  offset = 0,
): RecordChunk {
  return {
    bytes: new Uint8Array(buffer, offset, units * UNIT_BYTES),
    floats: new Float64Array(buffer, offset, units),
    words: new Int32Array(buffer, offset, units * 2),
    view: new DataView(buffer, offset, units * UNIT_BYTES),
    used: 0,
    deadBytes: 0,
  }
}
