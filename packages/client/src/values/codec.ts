// The interface for serializing values, which users may also implement.
import { QuorateError } from '@quorate/protocol'

/** Turns values into bytes and back. Except in a collection, safe integers bypass the codec, so that `incr` works on them. */
export interface Codec {
  /** Returns the value's bytes. Throw for a value that `decode` would not restore exactly; the write then fails with `VALUE_INVALID`. */
  encode(value: unknown): Uint8Array
  /** Returns the value. `bytes` is a private copy that fills its `buffer`, so the result may refer to either. */
  decode(bytes: Uint8Array): unknown
}

/**
 * The key under which a result of `compressed` keeps its argument. The symbol is shared, because a program may load the package both as
 * CommonJS and as an ES module. The property is not enumerable, so a codec that is derived from that result counts as the user's own.
 */
export const INNER_CODEC: unique symbol = Symbol.for('quorate.innerCodec')

/** Returns the codec or name that was passed to `compressed`, and any other option unchanged. */
export const innerCodecOf = <Option>(option: Option): Option =>
  typeof option === 'object' && option !== null && Object.hasOwn(option, INNER_CODEC)
    ? (Reflect.get(option, INNER_CODEC) as Option)
    : option

const PLAIN_DATA_HINT =
  "store plain data, register a class with the option classes, or use codec: 'stringify' to store what JSON.stringify would send"

/**
 * Returns the error for a value that is refused before anything is sent. `path` locates the problem within the value, for example
 * `.user.tags[3]`.
 */
export function valueInvalid(what: string, path = '', hint: string = PLAIN_DATA_HINT): QuorateError {
  const where = path === '' ? '' : ` at value${path}`
  return new QuorateError(
    'VALUE_INVALID',
    'not-done',
    `cannot store ${what}${where}: it would not be read back unchanged`,
    { hint },
  )
}
