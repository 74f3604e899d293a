// Writes RESP of unknown length into chunks, so that growing never copies what is already written.
import { EMPTY_BUFFER } from '@quorate/redis-commands'
import { BULK, CR, LF, writeHeader } from './header-line.ts'
import { UNCOPIED_BYTES_MIN } from './reply.ts'

const CHUNK_BYTES = 262_144
/** A type byte, ten digits and the end of the line. */
const HEADER_BYTES_MAX = 13
/** Up to this many bytes, copying in a loop is faster than calling `Buffer.copy`. */
export const SHORT_BYTES = 48

export class ChunkWriter {
  readonly #parts: Buffer[] = []
  #chunk: Buffer = EMPTY_BUFFER
  /** The bytes of `#chunk` from `#from` to `#to` are written, but not yet in `#parts`. */
  #from = 0
  #to = 0

  byte(value: number): void {
    this.#makeRoom(1)
    this.#chunk[this.#to] = value
    this.#to += 1
  }

  endLine(): void {
    this.byte(CR)
    this.byte(LF)
  }

  /** Writes a line such as `*12`. */
  header(type: number, count: number): void {
    this.#makeRoom(HEADER_BYTES_MAX)
    this.#to = writeHeader(this.#chunk, this.#to, type, count)
  }

  /** Writes a whole bulk string. See `bytes`. */
  bulk(source: Buffer, from: number, length: number): void {
    if (length > SHORT_BYTES) {
      this.header(BULK, length)
      this.bytes(source, from, length)
      return this.endLine()
    }
    this.#makeRoom(HEADER_BYTES_MAX + length + 2)
    const chunk = this.#chunk
    const to = writeHeader(chunk, this.#to, BULK, length)
    for (let at = 0; at < length; at += 1) chunk[to + at] = source[from + at] ?? 0
    chunk[to + length] = CR
    chunk[to + length + 1] = LF
    this.#to = to + length + 2
  }

  /** Long bytes are not copied, so the caller must not modify `source` afterwards. */
  bytes(source: Buffer, from: number, length: number): void {
    if (length >= UNCOPIED_BYTES_MIN) {
      this.#endPart()
      this.#parts.push(source.subarray(from, from + length))
      return
    }
    this.#makeRoom(length)
    const chunk = this.#chunk
    const to = this.#to
    if (length > SHORT_BYTES) source.copy(chunk, to, from, from + length)
    else for (let at = 0; at < length; at += 1) chunk[to + at] = source[from + at] ?? 0
    this.#to += length
  }

  /** Returns all that was written since the last call. */
  take(): Buffer[] {
    this.#endPart()
    return this.#parts.splice(0)
  }

  #makeRoom(length: number): void {
    if (this.#to + length <= this.#chunk.length) return
    this.#endPart()
    this.#chunk = Buffer.allocUnsafe(CHUNK_BYTES)
    this.#from = this.#to = 0
  }

  #endPart(): void {
    if (this.#to > this.#from) this.#parts.push(this.#chunk.subarray(this.#from, this.#to))
    this.#from = this.#to
  }
}
