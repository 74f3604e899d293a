// Finds and reads the batches of a segment. Recovery goes through the whole log twice, first for the headers alone. It reads the bytes in
// pieces: new memory for a whole segment would cost several times more than the reading.
import type { DiskFile } from '@quorate/runtime'
import {
  type BatchHeader,
  claimedHeaderBytes,
  FIXED_HEADER_BYTES,
  type LogIdentity,
  type LocatedRecord,
  readBatch,
  readHeader,
} from './batch.ts'
import { BLOCK_BYTES, READ_CHUNK_BYTES } from './limits.ts'
import { tryRead } from './try-read.ts'

export class SegmentReader {
  /** The size of the file when the reader was made. */
  readonly size: number
  readonly #file: DiskFile
  readonly #number: number
  readonly #identity: LogIdentity
  readonly #memory: Uint8Array | undefined
  /** The piece that was read last, and its place. Its memory is written to again only if it was given, as records may be views of it. */
  #chunk: Buffer = Buffer.alloc(0)
  #chunkOffset = 0
  /** Blocks that the disk could not read. */
  readonly #unreadableBlocks = new Set<number>()

  /** `memory` is for pieces of whose records nothing is kept. */
  constructor(file: DiskFile, number: number, identity: LogIdentity, memory?: Uint8Array) {
    this.#file = file
    this.#memory = memory
    this.#number = number
    this.#identity = identity
    this.size = file.size()
  }

  /** Returns the header at `offset`; null if no readable header of this directory is there. */
  headerAt(offset: number): BatchHeader | null {
    const fixed = this.#bytes(offset, FIXED_HEADER_BYTES)
    const headerBytes = claimedHeaderBytes(fixed, this.#number, offset, this.#identity)
    if (headerBytes === 0) return null
    return readHeader(this.#bytes(offset, headerBytes), this.#number, offset, this.#identity)
  }

  /** As `readBatch`. */
  recordsOf(header: BatchHeader): readonly LocatedRecord[] | null {
    const bytes = this.#bytes(header.offset, header.end - header.offset)
    return readBatch(bytes, header, this.#identity)
  }

  /**
   * True if the disk refused a block of the batch at `offset`, or of its header if nothing more is known of the batch. A torn write
   * cannot be the reason.
   */
  isUnreadableAt(offset: number, header: BatchHeader | null): boolean {
    const end = header?.end ?? offset + 1
    for (let block = blockOf(offset); block < end; block += BLOCK_BYTES)
      if (this.#unreadableBlocks.has(block)) return true
    return false
  }

  /** Returns every readable header, also behind bytes that cannot be read. */
  *headers(): Iterable<BatchHeader> {
    for (let at = 0; at < this.size;) {
      const header = this.#isBlankAt(at) ? null : this.headerAt(at)
      if (header !== null) yield header
      at = header?.end ?? at + BLOCK_BYTES
    }
  }

  /** True for a block that is known to begin with zeros, as most of a new segment does. Nothing is read for that. */
  #isBlankAt(offset: number): boolean {
    const at = offset - this.#chunkOffset
    return at >= 0 && at + 4 <= this.#chunk.length && this.#chunk.readUInt32LE(at) === 0
  }

  /** Returns the offset of the next readable header at or behind `from`; the segment's size if there is none. */
  nextHeaderAt(from: number): number {
    let at = from
    while (at < this.size && this.headerAt(at) === null) at += BLOCK_BYTES
    return Math.min(at, this.size)
  }

  /** Returns `length` bytes from `offset` on, fewer only at the end of the segment. */
  #bytes(offset: number, length: number): Buffer {
    const end = Math.min(offset + length, this.size)
    if (offset < this.#chunkOffset || end > this.#chunkOffset + this.#chunk.length) {
      const wanted = Math.max(end - offset, READ_CHUNK_BYTES)
      this.#chunk = tryRead(this.#file, offset, wanted, this.#memory) ?? this.#readBlocks(offset, wanted)
      this.#chunkOffset = offset
    }
    return this.#chunk.subarray(offset - this.#chunkOffset, end - this.#chunkOffset)
  }

  /** Reads block by block a piece that cannot be read as a whole. Unreadable blocks become zeros, which are no valid header or record. */
  #readBlocks(offset: number, length: number): Buffer {
    const end = Math.min(offset + length, this.size)
    const chunk = Buffer.alloc(end - offset)
    for (let at = offset; at < end; at = blockOf(at) + BLOCK_BYTES) {
      const block = tryRead(this.#file, at, Math.min(blockOf(at) + BLOCK_BYTES, end) - at)
      if (block === null) this.#unreadableBlocks.add(blockOf(at))
      else block.copy(chunk, at - offset)
    }
    return chunk
  }
}

const blockOf = (offset: number): number => offset - (offset % BLOCK_BYTES)
