// The default codec: MessagePack, without msgpackr's own record extension, so that any MessagePack decoder can read a value
// that has no `Map` or `Set`.
import { createValuePacker, toPackable } from '@quorate/protocol'
import type { Codec } from './codec.ts'
import { plainData } from './plain-data.ts'

const supportedTypes = { bytes: true, nonFinite: true, bigInt: true, extended: true } as const

export function createMsgpackCodec(): Codec {
  const { pack, unpack } = createValuePacker()
  return { encode: (value) => pack(plainData(value, supportedTypes, toPackable)), decode: unpack }
}
