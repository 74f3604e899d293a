// Collects the bytes of a string that a library function builds.
import { ScriptLimitError, scriptLimits } from '../limits.ts'
import type { Thread } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'

const BYTE_FUEL = 2
/** Lua copies the string twice when it is pushed, so a longer one could never fit into its memory. */
const BYTES_MAX = scriptLimits.memoryBytes / 2

/** A growing byte buffer. Each byte is charged before it is stored. */
export class LibraryOutput {
  length = 0
  #bytes = Buffer.allocUnsafe(256)
  readonly #lua: LuaInstance

  constructor(lua: LuaInstance) {
    this.#lua = lua
  }

  byte(value: number): void {
    const offset = this.#extend(1)
    this.#bytes[offset] = value
  }

  /** Appends a short text. */
  text(text: string): void {
    const offset = this.#extend(text.length)
    for (let i = 0; i < text.length; i++) this.#bytes[offset + i] = text.charCodeAt(i)
  }

  bytes(bytes: Uint8Array): void {
    const offset = this.#extend(bytes.length)
    this.#bytes.set(bytes, offset)
  }

  zeros(count: number): void {
    for (let i = 0; i < count; i++) this.byte(0)
  }

  float(value: number, size: number, isLittleEndian: boolean): void {
    const offset = this.#extend(size)
    if (size === 4) this.#bytes[isLittleEndian ? 'writeFloatLE' : 'writeFloatBE'](value, offset)
    else this.#bytes[isLittleEndian ? 'writeDoubleLE' : 'writeDoubleBE'](value, offset)
  }

  /** Appends the low `size` bytes of a 64-bit integer. Any further bytes are zero. */
  integer(value: number, size: number, isLittleEndian: boolean): void {
    const offset = this.#extend(size)
    for (let i = 0, rest = value; i < size; i++, rest = Math.floor(rest / 256))
      this.#bytes[offset + (isLittleEndian ? i : size - 1 - i)] = i < 8 ? rest & 0xff : 0
  }

  /** Pushes the string, and returns 1 as the number of results. */
  push(L: Thread): number {
    this.#lua.pushString(L, this.#bytes.subarray(0, this.length))
    return 1
  }

  #extend(count: number): number {
    this.#lua.charge(count * BYTE_FUEL)
    const offset = this.length
    this.length += count
    if (this.length > this.#bytes.length) {
      if (this.length > BYTES_MAX)
        throw new ScriptLimitError('script_memory', `it builds a string of more than ${BYTES_MAX} bytes`)
      const larger = Buffer.allocUnsafe(Math.min(Math.max(this.length, 2 * this.#bytes.length), BYTES_MAX))
      this.#bytes.copy(larger, 0, 0, offset)
      this.#bytes = larger
    }
    return offset
  }
}
