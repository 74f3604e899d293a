// How values become bytes: the interface that users may implement too.
import { QuorateError } from '@quorate/protocol'

/** Turns values into bytes and back. Safe integers never reach a codec: they travel as integers, so that `incr` works on them. */
export interface Codec {
  /** Returns the value's bytes. Throw for a value that `decode` would not restore exactly; the write then fails with `VALUE_INVALID`. */
  encode(value: unknown): Uint8Array
  /** Returns the value. `bytes` is a private copy, so the result may refer to it. */
  decode(bytes: Uint8Array): unknown
}

/** Returns the error for a value that is refused before anything is sent. `path` says where in the value, as `.user.tags[3]`. */
export function valueInvalid(what: string, path = ''): QuorateError {
  const where = path === '' ? '' : ` at value${path}`
  return new QuorateError(
    'VALUE_INVALID',
    'not-done',
    `cannot store ${what}${where}: it would not be read back unchanged`,
    {
      hint: 'store plain data: null, booleans, numbers, strings, arrays, plain objects, and Uint8Array unless the codec is json',
    },
  )
}
