// Reads and validates the fields of an unpacked MessagePack frame, one at a time. Throws only BadFrameError.
import { BadFrameError } from '../bad-frame-error.ts'
import { isNatural, U32_MAX } from './numbers.ts'
import { isIdentity } from './text.ts'

export class FieldReader {
  readonly #fields: readonly unknown[]
  #at = 0

  /** `fields` must be an array of exactly `length` fields. */
  constructor(fields: unknown, length: number) {
    if (!Array.isArray(fields)) throw new BadFrameError('expected an array of fields')
    this.#fields = fields
    if (fields.length !== length) this.fail(`expected ${length} fields`)
  }

  fail(what: string): never {
    throw new BadFrameError(`${what} (before field ${this.#at} of ${this.#fields.length})`)
  }

  natural(max: number = Number.MAX_SAFE_INTEGER): number {
    const value = this.#next()
    if (!isNatural(value) || value > max) this.fail('integer out of range')
    return value
  }

  positive(max: number = Number.MAX_SAFE_INTEGER): number {
    const value = this.natural(max)
    if (value === 0) this.fail('integer out of range')
    return value
  }

  u32(): number {
    return this.natural(U32_MAX)
  }

  flag(): boolean {
    const value = this.#next()
    if (typeof value !== 'boolean') this.fail('expected a boolean')
    return value
  }

  /** Reads text of `minBytes` to `maxBytes` in UTF-8. */
  text(minBytes: number, maxBytes: number): string {
    const value = this.#next()
    if (typeof value !== 'string') this.fail('expected a string')
    const length = Buffer.byteLength(value)
    if (length < minBytes || length > maxBytes) this.fail('string length out of range')
    return value
  }

  textOrNull(minBytes: number, maxBytes: number): string | null {
    if (this.#fields[this.#at] !== null) return this.text(minBytes, maxBytes)
    this.#at += 1
    return null
  }

  identity(): string {
    const value = this.#next()
    if (!isIdentity(value)) this.fail('expected 32 lower-case hex digits')
    return value
  }

  identityOrNull(): string | null {
    const value = this.#next()
    if (value !== null && !isIdentity(value)) this.fail('expected nil or 32 lower-case hex digits')
    return value
  }

  /** Reads one of `choices`. */
  oneOf<Choice extends string>(choices: readonly Choice[]): Choice {
    const value = this.#next()
    return choices.find((choice) => choice === value) ?? this.fail('unknown enum value')
  }

  /** Reads bytes and copies them, because msgpackr returns views. */
  copy(): Uint8Array {
    return new Uint8Array(this.view())
  }

  view(): Uint8Array {
    const value = this.#next()
    if (!(value instanceof Uint8Array)) this.fail('expected binary data')
    return value
  }

  array(): readonly unknown[] {
    const value = this.#next()
    if (!Array.isArray(value)) this.fail('expected an array')
    return value
  }

  arrayOrNull(): readonly unknown[] | null {
    const value = this.#next()
    if (value !== null && !Array.isArray(value)) this.fail('expected nil or an array')
    return value as readonly unknown[] | null
  }

  #next(): unknown {
    const value = this.#fields[this.#at]
    this.#at += 1
    return value
  }
}
