// Combines the options `codec`, `bytes` and `classes` of a client or keyspace into the codec that it uses.
import { QuorateError } from '@quorate/protocol'
import { type BytesAs, checkedBytes } from './buffers.ts'
import { ClassRegistry, type StoredClasses } from './classes.ts'
import { type Codec, innerCodecOf } from './codec.ts'
import { compressed } from './compressed.ts'
import { createMsgpackCodec } from './msgpack.ts'
import { asBuiltIn, type CodecName, resolveCodec } from './value.ts'

interface ValueOptions {
  readonly codec?: CodecName | Codec | undefined
  readonly bytes?: BytesAs | undefined
  readonly classes?: StoredClasses | undefined
}

export interface ValueSettings {
  readonly codec: Codec
  /** Undefined if the program has not chosen a type. Binary data then keeps the type in which it was written. */
  readonly bytes: BytesAs | undefined
  readonly classes: ClassRegistry
  /** The option from which `codec` was made. */
  readonly codecOption: CodecName | Codec
}

/**
 * Returns the settings for the options. A keyspace passes its client's settings as `inherited`.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function valueSettings(options: ValueOptions, inherited?: ValueSettings): ValueSettings {
  const { codec: codecOption = inherited?.codecOption ?? 'msgpack' } = options
  const bytes = checkedBytes(options.bytes, inherited?.bytes)
  const known = inherited?.classes ?? new ClassRegistry()
  const classes = options.classes === undefined ? known : known.with(options.classes)
  const settings = { bytes, classes, codecOption }
  // The other options apply to the codec within `compressed`, so that codec is made first and then wrapped again.
  const innerOption = innerCodecOf(codecOption)
  const wrap = (codec: Codec): Codec => (innerOption === codecOption ? codec : compressed(codec))
  if (innerOption !== 'msgpack') {
    const codec = wrap(resolveCodec(innerOption))
    if (options.classes === undefined) return { ...settings, codec }
    throw new QuorateError('ARGUMENT_INVALID', 'not-done', 'the option classes needs the codec "msgpack"')
  }
  if (inherited?.codecOption === codecOption && bytes === inherited.bytes && classes === known)
    return { ...settings, codec: inherited.codec }
  return { ...settings, codec: wrap(asBuiltIn(createMsgpackCodec({ classes, bytes }))) }
}
