// The codec that compresses the bytes of another codec (docs/guide/values.md, "Compression").
//
// A value that the client compresses is smaller on every link, in every log and in every replica's memory, and nodes need no new format. It
// is not the default, because Redis clients cannot read it. It uses Brotli, which the previous release reads too, and
// has no settings, so that no writer can exceed a reader's limit.
import { compressValue, decompressValue } from '@quorate/protocol'
import { type Codec, INNER_CODEC, innerCodecOf } from './codec.ts'
import { asBuiltIn, type CodecName, encodedBy, isBuiltIn, resolveCodec, withOwnBytes } from './value.ts'

/**
 * Returns a codec that compresses the bytes of `codec` with Brotli. Default `msgpack`. Values under 1 KiB and values that hardly shrink keep
 * their bytes. It also reads the values that `codec` alone has written, but `codec` alone cannot read a compressed value.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function compressed(codec: CodecName | Codec = 'msgpack'): Codec {
  const option = innerCodecOf(codec)
  const inner = withOwnBytes(resolveCodec(option))
  const outer: Codec = {
    encode: (value) => compressValue(encodedBy(inner, value)),
    decode: (bytes) => inner.decode(decompressValue(bytes)),
  }
  Object.defineProperty(outer, INNER_CODEC, { value: option })
  return isBuiltIn(inner) ? asBuiltIn(outer) : outer
}
