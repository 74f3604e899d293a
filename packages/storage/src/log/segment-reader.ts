// Finds and reads the batches of a segment. Recovery makes two passes over the log, the first for headers only. The file is read in chunks,
// because allocating a buffer for a whole segment would cost several times more than reading it.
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
  /** The most recently read chunk. Records may be views of it, so its buffer is reused only if the caller supplied `memory`. */
  #chunk: Buffer = Buffer.alloc(0)
  #chunkOffset = 0
  /** Blocks that the disk could not read. */
  readonly #unreadableBlocks = new Set<number>()

  /** `memory` is a reusable read buffer. Pass it only if no returned records will be kept. */
  constructor(file: DiskFile, number: number, identity: LogIdentity, memory?: Uint8Array) {
    this.#file = file
    this.#memory = memory
    this.#number = number
    this.#identity = identity
    this.size = file.size()
  }

  /** Returns the batch header at `offset`, or null if there is no valid header for this data directory. */
  headerAt(offset: number): BatchHeader | null {
    const fixed = this.#bytes(offset, FIXED_HEADER_BYTES)
    const headerBytes = claimedHeaderBytes(fixed, this.#number, offset, this.#identity)
    if (headerBytes === 0) return null
    return readHeader(this.#bytes(offset, headerBytes), this.#number, offset, this.#identity)
  }

  /** Reads a batch's records, or returns null if the batch is damaged. See `readBatch`. */
  recordsOf(header: BatchHeader): readonly LocatedRecord[] | null {
    const bytes = this.#bytes(header.offset, header.end - header.offset)
    return readBatch(bytes, header, this.#identity)
  }

  /**
   * Returns true if the disk reported a read error for a block of the batch at `offset`, which a torn write cannot cause. If `header` is
   * null, only the first block is checked.
   */
  isUnreadableAt(offset: number, header: BatchHeader | null): boolean {
    const end = header?.end ?? offset + 1
    for (let block = blockOf(offset); block < end; block += BLOCK_BYTES)
      if (this.#unreadableBlocks.has(block)) return true
    return false
  }

  /** Yields every valid header, including headers that follow unreadable data. */
  *headers(): Iterable<BatchHeader> {
    for (let at = 0; at < this.size;) {
      const header = this.#isBlankAt(at) ? null : this.headerAt(at)
      if (header !== null) yield header
      at = header?.end ?? at + BLOCK_BYTES
    }
  }

  /** Returns true if the block is in the current chunk and starts with zeros, like most blocks of a new segment. Does no I/O. */
  #isBlankAt(offset: number): boolean {
    const at = offset - this.#chunkOffset
    return at >= 0 && at + 4 <= this.#chunk.length && this.#chunk.readUInt32LE(at) === 0
  }

  /** Returns the offset of the first valid header at or after `from`, or the segment's size if there is no such header. */
  nextHeaderAt(from: number): number {
    let at = from
    while (at < this.size && this.headerAt(at) === null) at += BLOCK_BYTES
    return Math.min(at, this.size)
  }

  /** Returns `length` bytes starting at `offset`, or fewer at the end of the segment. */
  #bytes(offset: number, length: number): Buffer {
    const end = Math.min(offset + length, this.size)
    if (offset < this.#chunkOffset || end > this.#chunkOffset + this.#chunk.length) {
      const wanted = Math.max(end - offset, READ_CHUNK_BYTES)
      this.#chunk = tryRead(this.#file, offset, wanted, this.#memory) ?? this.#readBlocks(offset, wanted)
      this.#chunkOffset = offset
    }
    return this.#chunk.subarray(offset - this.#chunkOffset, end - this.#chunkOffset)
  }

  /**
   * Rereads a chunk block by block after a read error. Unreadable blocks are filled with zeros, which never form a valid header or record.
   */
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
