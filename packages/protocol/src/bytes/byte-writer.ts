// Writes the little-endian fields of the wire format. A value that does not fit its field is a programming error and fails an assertion.
import assert from 'node:assert/strict'
import { allocTransient, concatParts, SHARED_BYTES_MIN } from './allocate.ts'
import { isInteger, isLogPosition, isMilliseconds, isNatural, U16_MAX, U32_MAX, U8_MAX } from './numbers.ts'
import { releasedMemory } from './released-memory.ts'
import { bytesOfHex, isIdentity, isWellFormed, utf8 } from './text.ts'

/** A growable buffer with a write position. `finish` returns the written bytes, after which the writer cannot be used. */
export class ByteWriter {
  #scratch: Scratch
  #bytes: Uint8Array
  #view: DataView
  #offset = 0
  /** True if `finish` hands out `#bytes` itself, which therefore never enters the pool. */
  readonly #isResult: boolean
  /** The arrays that `share` has not copied, each with the offset in `#bytes` before which it belongs. */
  #shared: { readonly at: number; readonly bytes: Uint8Array }[] | null = null

  /**
   * The capacity is only a hint, because the buffer grows as needed. Pass `own` for a long-lived writer that never calls `finish`. Pass
   * `sized` if the capacity is a close upper bound, so that a large result is written in place.
   */
  constructor(capacityBytes: number, memory: 'scratch' | 'own' | 'sized' = 'scratch') {
    this.#isResult = memory === 'sized' && capacityBytes >= SHARED_BYTES_MIN
    if (this.#isResult) this.#scratch = scratchOf(allocTransient(capacityBytes))
    else this.#scratch = memory === 'own' ? makeScratch(capacityBytes) : acquireScratch(capacityBytes)
    this.#bytes = this.#scratch.bytes
    this.#view = this.#scratch.view
  }

  get length(): number {
    return this.#offset
  }

  u8(value: number, field: string): void {
    if (!isNatural(value) || value > U8_MAX) failNumber(value, field)
    const at = this.#reserve(1)
    this.#view.setUint8(at, value)
  }

  u16(value: number, field: string): void {
    if (!isNatural(value) || value > U16_MAX) failNumber(value, field)
    const at = this.#reserve(2)
    this.#view.setUint16(at, value, true)
  }

  u32(value: number, field: string): void {
    if (!isNatural(value) || value > U32_MAX) failNumber(value, field)
    const at = this.#reserve(4)
    this.#view.setUint32(at, value, true)
  }

  /** Writes a non-negative safe integer as float64. */
  natural(value: number, field: string): void {
    if (!isNatural(value)) failNumber(value, field)
    this.#f64(value)
  }

  /** Writes a position in a node's write-ahead log as float64. */
  logPosition(value: number, field: string): void {
    if (!isLogPosition(value)) failNumber(value, field)
    this.#f64(value)
  }

  /** Writes a positive safe integer as float64. */
  positive(value: number, field: string): void {
    if (!isNatural(value) || value === 0) failNumber(value, field)
    this.#f64(value)
  }

  /** Writes a safe integer of either sign, as float64. */
  integer(value: number, field: string): void {
    if (!isInteger(value)) failNumber(value, field)
    this.#f64(value)
  }

  milliseconds(value: number, field: string): void {
    if (!isMilliseconds(value)) failNumber(value, field)
    this.#f64(value)
  }

  flag(value: boolean): void {
    this.u8(value ? 1 : 0, 'flag')
  }

  raw(bytes: Uint8Array): void {
    const at = this.#reserve(bytes.length)
    this.#bytes.set(bytes, at)
  }

  /**
   * Like `raw`, for bytes that never change. The writer only refers to long ones, which neither `length` nor any offset includes, and
   * which need no capacity.
   */
  share(bytes: Uint8Array): void {
    if (bytes.length < SHARED_BYTES_MIN) this.raw(bytes)
    else (this.#shared ??= []).push({ at: this.#offset, bytes })
  }

  /** Copies the bytes of another writer, from its offset `start` to `end`. */
  copy(from: ByteWriter, start: number, end: number): void {
    this.raw(from.written(start, end))
  }

  /** Returns a view of the written bytes. It is not a copy, so later writes may change it. */
  written(start: number, end: number): Uint8Array {
    if (start < 0 || start > end || end > this.#offset)
      assert.fail(`range ${start} to ${end} is outside the written bytes`)
    return this.#bytes.subarray(start, end)
  }

  /** Sets bits of an earlier `u8`. */
  setBits(at: number, bits: number): void {
    if (at + 1 > this.#offset) assert.fail('cannot set bits in a byte that has not been written')
    this.#view.setUint8(at, this.#view.getUint8(at) | bits)
  }

  /** Overwrites an earlier `u32`. */
  replaceU32(at: number, value: number, field: string): void {
    if (!isNatural(value) || value > U32_MAX) failNumber(value, field)
    if (at + 4 > this.#offset) assert.fail(`cannot overwrite ${field} before it has been written`)
    this.#view.setUint32(at, value, true)
  }

  /** Overwrites an earlier `natural`. */
  replaceNatural(at: number, value: number, field: string): void {
    if (!isNatural(value)) failNumber(value, field)
    if (at + 8 > this.#offset) assert.fail(`cannot overwrite ${field} before it has been written`)
    this.#view.setFloat64(at, value, true)
  }

  /** Resets the write position, so that the buffer is reused. */
  rewind(): void {
    releasedMemory.poison?.(this.#bytes, 0, this.#offset)
    this.#offset = 0
  }

  /** Writes `length u16 | UTF-8`. */
  text(text: string, maxBytes: number, field: string): void {
    const bytes = utf8(text)
    if (!isWellFormed(text) || bytes.length > maxBytes) {
      assert.fail(`${field} must be a well-formed string of at most ${maxBytes} bytes, got ${bytes.length}`)
    }
    this.u16(bytes.length, field)
    this.raw(bytes)
  }

  /** Writes 32 hex digits as 16 bytes. */
  identity(id: string, field: string): void {
    if (!isIdentity(id)) assert.fail(`${field} must be 32 lower-case hex digits, got ${JSON.stringify(id)}`)
    this.raw(bytesOfHex(id))
  }

  /** Returns the written bytes, in memory that no other writer uses. The writer must not be used afterwards. */
  finish(): Uint8Array {
    const parts = this.finishInParts()
    return Array.isArray(parts) ? concatParts(parts) : parts
  }

  /** Like `finish`, but returns consecutive parts if that saves copying the arrays of `share`. */
  finishInParts(): Uint8Array | Uint8Array[] {
    const copied = this.#takeCopied()
    if (this.#shared === null) return copied
    const parts: Uint8Array[] = []
    let from = 0
    for (const { at, bytes } of this.#shared) {
      parts.push(copied.subarray(from, at), bytes)
      from = at
    }
    if (from < copied.length) parts.push(copied.subarray(from))
    return parts
  }

  #takeCopied(): Uint8Array {
    const length = this.#offset
    this.#offset = Number.POSITIVE_INFINITY
    if (this.#isResult) return this.#bytes.subarray(0, length)
    // A buffer that is too large for the pool and nearly full would be copied only to be dropped.
    if (length > SCRATCH_BYTES_KEPT_MAX && this.#bytes.length - length <= SPARE_BYTES)
      return this.#bytes.subarray(0, length)
    // A short transient array is on V8's heap, and cutting it into parts would move it into an allocation of its own.
    const own = this.#shared === null ? allocTransient(length) : Buffer.allocUnsafe(length)
    own.set(this.#bytes.subarray(0, length))
    releasedMemory.poison?.(this.#bytes, 0, length)
    releaseScratch(this.#scratch)
    return own
  }

  #f64(value: number): void {
    const at = this.#reserve(8)
    this.#view.setFloat64(at, value, true)
  }

  #reserve(length: number): number {
    const at = this.#offset
    this.#offset = at + length
    if (this.#offset > this.#bytes.length) this.#grow()
    return at
  }

  #grow(): void {
    if (this.#offset === Number.POSITIVE_INFINITY) assert.fail('ByteWriter used after finish()')
    // Without spare room, the short field after a large value would double the buffer, and copy that value again.
    const grown = makeScratch(Math.max(this.#offset + SPARE_BYTES, this.#bytes.length * 2))
    grown.bytes.set(this.#bytes)
    this.#scratch = grown
    this.#bytes = grown.bytes
    this.#view = grown.view
  }
}

interface Scratch {
  readonly bytes: Uint8Array
  readonly view: DataView
}

/**
 * A pool of buffers from finished writers. Reuse costs only one exact-size copy of the output, whereas a new buffer outside V8's heap takes
 * 0.7 us and must be zeroed.
 *
 * The pool holds several buffers because writers can be nested. A writer that throws does not return its buffer.
 */
const free: Scratch[] = []
const SCRATCH_BYTES_MIN = 65_536
const SPARE_BYTES = 256
/** Larger buffers are rare and not worth keeping. */
const SCRATCH_BYTES_KEPT_MAX = 8_388_608
const SCRATCHES_KEPT_MAX = 4

function acquireScratch(capacityBytes: number): Scratch {
  const last = free.pop()
  if (last !== undefined && last.bytes.length >= capacityBytes) return last
  return makeScratch(Math.max(capacityBytes, SCRATCH_BYTES_MIN))
}

function makeScratch(capacityBytes: number): Scratch {
  return scratchOf(new Uint8Array(Buffer.allocUnsafeSlow(capacityBytes).buffer))
}

function scratchOf(bytes: Uint8Array): Scratch {
  return { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length) }
}

function releaseScratch(scratch: Scratch): void {
  if (free.length < SCRATCHES_KEPT_MAX && scratch.bytes.length <= SCRATCH_BYTES_KEPT_MAX) free.push(scratch)
}

function failNumber(value: unknown, field: string): never {
  assert.fail(`${field} is out of range for its wire encoding: ${String(value)}`)
}
