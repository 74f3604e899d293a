// The codec `stringify`: the text of `JSON.stringify`, extended by BigInts (docs/guide/values.md, "The codec stringify").
//
// Like `JSON.stringify`, the codec calls `toJSON`, takes the fields of any instance, keeps lone surrogates, drops `undefined` and refuses
// a cycle. A `Buffer` becomes `{ type: 'Buffer', data: [1, 2] }`.
import { types } from 'node:util'
import { QuorateError } from '@quorate/protocol'
import { type Codec, innerCodecOf } from './codec.ts'

/**
 * Begins a text that has BigInts. In such a text, `"12n"` is a BigInt, and a string of that form has one more `n`. The mark is not JSON, so
 * a reader with another codec fails instead of returning strings.
 */
const BIGINT_MARK = '/*bigint*/'
const BIGINT_LIKE = /^-?\d+n+$/

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true })

export const stringifyCodec: Codec = {
  // MessagePack would read a single digit as another number.
  encode: (value) => encoder.encode(textOf(value).padEnd(2)),
  decode: (bytes) => {
    const text = decoder.decode(bytes)
    return text.startsWith(BIGINT_MARK)
      ? parseMarked(text.slice(BIGINT_MARK.length))
      : (JSON.parse(text) as unknown)
  },
}

function textOf(value: unknown): string {
  const found = { bigInts: 0, escapes: 0 }
  // Many programs define this method, which would turn a BigInt into a string before the replacer sees it.
  const hasToJson = 'toJSON' in BigInt.prototype
  function replacer(this: Record<string, unknown>, key: string, given: unknown): unknown {
    const part = hasToJson && typeof this[key] === 'bigint' ? this[key] : unboxed(given)
    if (typeof part === 'bigint') found.bigInts += 1
    else if (typeof part === 'string' && BIGINT_LIKE.test(part)) found.escapes += 1
    else return part
    return `${part}n`
  }
  const text = JSON.stringify(value, replacer) as string | undefined
  if (text === undefined)
    throw new QuorateError(
      'VALUE_INVALID',
      'not-done',
      'cannot store a value for which JSON.stringify returns undefined',
    )
  if (found.bigInts > 0) return BIGINT_MARK + text
  return found.escapes === 0 ? text : JSON.stringify(parseMarked(text))
}

const unboxed = (part: unknown): unknown =>
  typeof part === 'object' && (types.isStringObject(part) || types.isBigIntObject(part))
    ? part.valueOf()
    : part

function parseMarked(text: string): unknown {
  return JSON.parse(text, (_key, part: unknown) => {
    if (typeof part !== 'string' || !BIGINT_LIKE.test(part)) return part
    const rest = part.slice(0, -1)
    return rest.endsWith('n') ? rest : BigInt(rest)
  })
}

/**
 * Wraps a loader or an updater if `codec` is `stringify`, compressed or not, so that its result is converted before anything else sees it.
 * The caller then gets the same form as a read with `reader`, whether or not the value is stored.
 */
export function withStoredForm<Argument, V>(
  produce: (argument: Argument) => V | PromiseLike<V>,
  codec: Codec,
  reader: Codec,
): (argument: Argument) => V | PromiseLike<V> {
  if (innerCodecOf(codec) !== stringifyCodec) return produce
  return async (argument) => storedFormOf(await produce(argument), reader) as V
}

/** A value that has no stored form is returned unchanged, and its write fails. */
function storedFormOf(value: unknown, reader: Codec): unknown {
  try {
    return reader.decode(stringifyCodec.encode(value))
  } catch {
    return value
  }
}
