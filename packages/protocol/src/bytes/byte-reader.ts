// Reads the little-endian fields of the wire format from untrusted bytes. Throws only BadFrameError.
import { BadFrameError } from './bad-frame-error.ts'
import { isInteger, isLogPosition, isMilliseconds, isNatural } from './numbers.ts'
import { ON_HEAP_BYTES_MAX, ownedCopy } from './allocate.ts'
import { hexOf, IDENTITY_BYTES, decodeUtf8 } from './text.ts'

const SMALL_BYTES_MAX = 1_024
const COPIED_BYTES_MAX = 8_192
const noBuffer = new ArrayBuffer(0)
const noBytes = new Uint8Array(noBuffer)
/** Converts eight bytes to a number. A `DataView` of each frame would cost more than reading a small frame. */
const float = new DataView(new ArrayBuffer(8))

/** A cursor over borrowed bytes. Methods copy nothing unless documented otherwise. */
export class ByteReader {
  readonly #bytes: Uint8Array
  #offset: number
  /** The block that `pooledCopy` copied last, and its offset in the frame. */
  #copied: Uint8Array = noBytes
  #copiedAt = 0
  /** Caches the `buffer` of `#copied`, because V8 does not inline that getter. */
  #copiedBuffer: ArrayBufferLike = noBuffer

  constructor(bytes: Uint8Array, offset = 0) {
    // Convert a Buffer to a plain Uint8Array, because a Buffer's `slice` returns a view instead of a copy.
    this.#bytes =
      bytes.constructor === Uint8Array
        ? bytes
        : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.#offset = offset
    if (!isNatural(offset) || offset > bytes.byteLength) this.fail('offset out of bounds')
  }

  get offset(): number {
    return this.#offset
  }

  get remaining(): number {
    return this.#bytes.length - this.#offset
  }

  fail(what: string): never {
    throw new BadFrameError(`${what} (before offset ${this.#offset} of ${this.#bytes.length})`)
  }

  u8(): number {
    return this.#bytes[this.#take(1)] ?? 0
  }

  u16(): number {
    const at = this.#take(2)
    return (this.#bytes[at] ?? 0) | ((this.#bytes[at + 1] ?? 0) << 8)
  }

  u32(): number {
    return this.#i32At(this.#take(4)) >>> 0
  }

  natural(): number {
    const value = this.#f64()
    if (!isNatural(value)) this.fail('expected a non-negative safe integer')
    return value
  }

  logPosition(): number {
    const value = this.#f64()
    if (!isLogPosition(value)) this.fail('expected a log position')
    return value
  }

  positive(): number {
    const value = this.natural()
    if (value === 0) this.fail('expected a positive safe integer')
    return value
  }

  integer(): number {
    const value = this.#f64()
    if (!isInteger(value)) this.fail('expected a safe integer')
    return value
  }

  milliseconds(): number {
    const value = this.#f64()
    if (!isMilliseconds(value)) this.fail('invalid time in milliseconds')
    return value
  }

  flag(): boolean {
    const value = this.u8()
    if (value > 1) this.fail('flag must be 0 or 1')
    return value === 1
  }

  /** Rejects bits outside `mask`, because they are reserved for later versions. */
  flags(mask: number): number {
    const value = this.u8()
    if ((value & ~mask) !== 0) this.fail('unknown flag')
    return value
  }

  /** Skips bytes and returns where they begin. */
  skip(length: number): number {
    return this.#take(length)
  }

  /** Returns a view of the frame: copy it before keeping it. */
  view(length: number): Uint8Array {
    const at = this.#take(length)
    return this.#bytes.subarray(at, at + length)
  }

  /** Returns a copy, safe to keep: it never refers to the frame, and pins at most one slab of Node's buffer pool. */
  copy(length: number): Uint8Array {
    return ownedCopy(this.view(length))
  }

  /** Like `copy`, but faster for data that is usually short, such as a key. */
  slice(length: number): Uint8Array {
    const at = this.#take(length)
    if (length > ON_HEAP_BYTES_MAX) return ownedCopy(this.#bytes.subarray(at, at + length))
    const copy = new Uint8Array(length)
    for (let index = 0; index < length; index += 1) copy[index] = this.#bytes[at + index] ?? 0
    return copy
  }

  /**
   * Like `copy`, optimized for many values. Small neighbouring values are copied as one block, which saves two thirds of the cost. Each
   * result pins its block of up to 8 KiB.
   */
  pooledCopy(length: number): Uint8Array {
    if (length > SMALL_BYTES_MAX) return this.copy(length)
    const at = this.#take(length)
    if (at < this.#copiedAt || at + length > this.#copiedAt + this.#copied.length) {
      this.#copied = this.#bytes.slice(at, at + COPIED_BYTES_MAX)
      this.#copiedAt = at
      this.#copiedBuffer = this.#copied.buffer
    }
    return new Uint8Array(this.#copiedBuffer, at - this.#copiedAt, length)
  }

  text(maxBytes: number): string {
    const length = this.u16()
    if (length > maxBytes) this.fail('string too long')
    const text = decodeUtf8(this.view(length))
    return text ?? this.fail('invalid UTF-8')
  }

  identity(): string {
    return hexOf(this.view(IDENTITY_BYTES))
  }

  /** Throws if unread bytes remain. */
  end(): void {
    if (this.remaining !== 0) this.fail('trailing bytes')
  }

  #f64(): number {
    const at = this.#take(8)
    float.setInt32(0, this.#i32At(at), true)
    float.setInt32(4, this.#i32At(at + 4), true)
    return float.getFloat64(0, true)
  }

  #i32At(at: number): number {
    const bytes = this.#bytes
    return (
      (bytes[at] ?? 0) |
      ((bytes[at + 1] ?? 0) << 8) |
      ((bytes[at + 2] ?? 0) << 16) |
      ((bytes[at + 3] ?? 0) << 24)
    )
  }

  #take(length: number): number {
    const at = this.#offset
    const end = at + length
    if (end > this.#bytes.length) this.fail(`truncated input: expected ${length} bytes`)
    this.#offset = end
    return at
  }
}
