// Derives the encoders and decoders of one direction from its table of frames. A row is either the layout of a MessagePack frame or the
// hand-written codec of a binary frame.
import { type PackableValue, packFrame, unpackFrame } from '../bytes/msgpack-frame.ts'
import type { Layout, Member, MemberLayout } from '../bytes/msgpack-layout.ts'
import { checkedFrame, decodableFrame } from './length.ts'

interface Codec<Taken, Returned> {
  readonly encode: (frame: Taken) => Uint8Array
  readonly decode: (bytes: Uint8Array) => Returned
}

/** The compiler demands one row for each type of frame. */
export type FrameTable<Frame extends { readonly type: string }> = {
  readonly [Type in Frame['type']]: MemberLayout<Frame, Type> | Codec<Member<Frame, Type>, Frame>
}

/** A hand-written codec appears here unwrapped, so that the table adds no call to the path of a frequent frame. */
export interface FrameCodecs<Frame extends { readonly type: string }> {
  readonly encoders: Readonly<Record<Frame['type'], (frame: Frame) => Uint8Array>>
  /** The key is the first byte of a frame. */
  readonly decoders: ReadonlyMap<number, (bytes: Uint8Array) => Frame>
}

/**
 * `typeBytes` gives each frame's first byte. The encoder of a MessagePack frame verifies its result by decoding it, except for the `large`
 * frames, where that would cost too much.
 */
export function frameCodecs<Frame extends { readonly type: string }>(
  table: FrameTable<Frame>,
  typeBytes: Readonly<Record<Frame['type'], number>>,
  large: readonly Frame['type'][] = [],
): FrameCodecs<Frame> {
  const rows = Object.entries(table) as [Frame['type'], Layout<object> | Codec<Frame, Frame>][]
  const codecs = rows.map(([type, row]) => ({
    type,
    ...('encode' in row ? row : packedCodec<Frame>(type, typeBytes[type], row, large.includes(type))),
  }))
  return {
    encoders: Object.fromEntries(
      codecs.map(({ type, encode }) => [type, encode]),
    ) as FrameCodecs<Frame>['encoders'],
    decoders: new Map(codecs.map(({ type, decode }) => [typeBytes[type], decode])),
  }
}

function packedCodec<Frame extends object>(
  type: string,
  typeByte: number,
  { pack, unpack }: Layout<object>,
  isLarge: boolean,
): Codec<Frame, Frame> {
  const decode = (bytes: Uint8Array): Frame => ({ type, ...unpack(unpackFrame(bytes), type) }) as Frame
  const encode = (frame: Frame): Uint8Array => {
    const bytes = packFrame(typeByte, pack(frame) as readonly PackableValue[])
    return isLarge ? checkedFrame(bytes) : decodableFrame(bytes, decode)
  }
  return { encode, decode }
}
