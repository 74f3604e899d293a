// Encodes a long list of strings as `program-reply.ts` would, straight from the bytes of pages.
import { PackedReply, replyTags } from '@quorate/protocol'
import { copyRange } from './byte-ranges.ts'

/** `tag u8 | length u32`. */
const HEADER_BYTES = 5
/** A longer string stays a view, so that a reply that exceeds its limit is refused before it takes much memory. */
export const COPIED_BYTES_MAX = 128
const FIRST_CHUNK_BYTES = 2_048
const CHUNK_BYTES_MAX = 65_536

export class ReplyPacker {
  readonly #parts: Buffer[] = []
  #chunk = Buffer.allocUnsafe(FIRST_CHUNK_BYTES)
  /** The bytes of `#chunk` from `#from` to `#to` are written, but not yet in `#parts`. */
  #from = 0
  #to = 0
  #count = 0
  #contentBytes = 0

  bulk(source: Buffer, from: number, to: number): void {
    this.#begin(replyTags.bulk, to - from)
    if (to - from <= COPIED_BYTES_MAX) this.#to = copyRange(source, from, to, this.#chunk, this.#to)
    else {
      this.#endPart()
      this.#parts.push(source.subarray(from, to))
    }
  }

  double(printed: string): void {
    this.#begin(replyTags.double, printed.length)
    for (let at = 0; at < printed.length; at += 1) this.#chunk[this.#to + at] = printed.charCodeAt(at)
    this.#to += printed.length
  }

  finish(aggregate: PackedReply['aggregate']): PackedReply {
    this.#endPart()
    return new PackedReply(aggregate, this.#count, this.#contentBytes, this.#parts)
  }

  /** Writes a header, and leaves room for `COPIED_BYTES_MAX` after it. */
  #begin(tag: number, length: number): void {
    if (this.#to + HEADER_BYTES + COPIED_BYTES_MAX > this.#chunk.length) {
      this.#endPart()
      this.#chunk = Buffer.allocUnsafe(Math.min(2 * this.#chunk.length, CHUNK_BYTES_MAX))
      this.#from = this.#to = 0
    }
    const chunk = this.#chunk
    const at = this.#to
    chunk[at] = tag
    chunk[at + 1] = length
    chunk[at + 2] = length >> 8
    chunk[at + 3] = length >> 16
    chunk[at + 4] = length >> 24
    this.#to = at + HEADER_BYTES
    this.#count += 1
    this.#contentBytes += length
  }

  #endPart(): void {
    this.#parts.push(this.#chunk.subarray(this.#from, this.#to))
    this.#from = this.#to
  }
}
