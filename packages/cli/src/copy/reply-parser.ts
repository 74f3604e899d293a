// Parses RESP2 replies from chunks that may end anywhere, within a bound on memory.
import { KeyError, type RespReply, ReplyTooLarge } from './resp.ts'

/** Each element of a reply counts as this much besides its text, so that very many empty ones are bounded too. */
export const ELEMENT_BYTES = 16

const TYPES = '+-:$*'
/** No server sends a longer status or error. */
const LINE_BYTES_MAX = 1_048_576

const notResp = (): Error => new Error('it does not speak the Redis protocol')

export class ReplyParser {
  /** The bytes that further replies may take together. One that does not fit takes none, and becomes a `ReplyTooLarge`. */
  room: number = Infinity
  #chunks: Buffer[] = []
  #bytes = 0
  /** Parsing resumes when this many bytes have arrived, so that a long string is joined only once. */
  #bytesNeeded = 0
  /** The bytes of a discarded string that have not arrived yet. While there are any, `#chunks` is empty. */
  #bytesSkipped = 0
  /** The size of the current reply so far. */
  #replyBytes = 0
  /** The incomplete arrays, outermost first. */
  readonly #open: { readonly items: RespReply[]; left: number }[] = [];

  /** Yields the replies that the chunk completes. The caller may set `room` between two of them. Throws if the bytes are not RESP2. */
  *push(chunk: Buffer): Generator<RespReply> {
    const skipped = Math.min(this.#bytesSkipped, chunk.length)
    this.#bytesSkipped -= skipped
    if (skipped === chunk.length) return
    this.#chunks.push(chunk.subarray(skipped))
    this.#bytes += chunk.length - skipped
    if (this.#bytes < this.#bytesNeeded) return
    const bytes = this.#chunks.length === 1 ? chunk.subarray(skipped) : Buffer.concat(this.#chunks)
    const replies: RespReply[] = []
    this.#bytesNeeded = 0
    let at = 0
    while (at < bytes.length) {
      const next = this.#parseOne(bytes, at, replies)
      if (next === null) break
      at = next
      if (replies.length > 0) yield replies.pop() ?? null
    }
    this.#bytesSkipped = Math.max(0, at - bytes.length)
    this.#bytes = Math.max(0, bytes.length - at)
    this.#chunks = this.#bytes === 0 ? [] : [bytes.subarray(at)]
  }

  /** Parses a scalar or the header of an array. Returns the offset after it, or null if it is incomplete. */
  #parseOne(bytes: Buffer, at: number, replies: RespReply[]): number | null {
    const type = String.fromCodePoint(bytes[at] ?? 0)
    const lineEnd = bytes.indexOf(0x0a, at)
    if (!TYPES.includes(type) || (lineEnd === -1 && bytes.length - at > LINE_BYTES_MAX)) throw notResp()
    if (lineEnd === -1) return null
    const line = bytes.toString('latin1', at + 1, lineEnd - 1)
    const end = lineEnd + 1
    if (type !== '$' && type !== '*') {
      this.#complete(type === '-' ? new KeyError(line) : line, replies)
      return end
    }
    const length = Number(line)
    if (!Number.isSafeInteger(length)) throw notResp()
    if (length < 0) this.#complete(null, replies)
    else if (type === '$') {
      const isKept = this.#replyBytes + length <= this.room
      if (isKept && end + length + 2 > bytes.length) {
        this.#bytesNeeded = end + length + 2 - at
        return null
      }
      this.#replyBytes += length
      this.#complete(isKept ? bytes.toString('latin1', end, end + length) : null, replies)
      return end + length + 2
    } else if (length === 0) this.#complete([], replies)
    else this.#open.push({ items: [], left: length })
    return end
  }

  #complete(reply: RespReply, replies: RespReply[]): void {
    const array = this.#open.at(-1)
    if (array === undefined) {
      const fits = this.#replyBytes <= this.room
      replies.push(fits ? reply : new ReplyTooLarge(this.#replyBytes))
      if (fits) this.room -= this.#replyBytes
      this.#replyBytes = 0
      return
    }
    this.#replyBytes += ELEMENT_BYTES
    if (this.#replyBytes <= this.room) array.items.push(reply)
    array.left -= 1
    if (array.left > 0) return
    this.#open.pop()
    this.#complete(array.items, replies)
  }
}
