// The default codec: MessagePack, without msgpackr's own record extension, so that any MessagePack decoder can read a value
// that has no `Map`, `Set` or instance of a registered class. `msgpack-buffers.ts` in the protocol has the exceptions for a `Buffer`.
import {
  createValuePacker,
  markBuffers,
  packableInstance,
  packableUint8Array,
  toPackable,
} from '@quorate/protocol'
import { type BytesAs, buffersIn } from './buffers.ts'
import { ClassRegistry } from './classes.ts'
import type { Codec } from './codec.ts'
import { isMapOrSet, mapMembers } from './collections.ts'
import { type CheckedData, checkData } from './plain-data.ts'
import { isBytes, isPlainDate } from './realm.ts'

export interface MsgpackOptions {
  readonly classes?: ClassRegistry | undefined
  /** The type in which the `decode` of a class gets binary data. If undefined, all binary data keeps the type in which it was written. */
  readonly bytes: BytesAs | undefined
}

export function createMsgpackCodec({ classes = new ClassRegistry(), bytes }: MsgpackOptions): Codec {
  const supported = { bytes: true, nonFinite: true, bigInt: true, extended: true, classes }
  const keepsBuffers = bytes === undefined
  const { pack, unpack } = createValuePacker(
    (name, data) => classes.revive(name, bytes === 'buffer' ? buffersIn(data, true) : data),
    keepsBuffers,
  )

  /** `isMarked` says whether the whole value gets the mark of `Buffer`s. */
  const packableOf = (value: unknown, checked: CheckedData, isMarked: boolean): unknown => {
    if (checked.instances !== null || (isMarked && checked.hasUint8Array))
      return toPackable(replaceParts(value, checked, isMarked))
    return checked.needsCopy ? toPackable(value) : value
  }

  /** Copies a checked value, and replaces each registered instance, and each plain `Uint8Array` of a marked value, with its stored form. */
  const replaceParts = (value: unknown, checked: CheckedData, isMarked: boolean): unknown => {
    if (typeof value !== 'object' || value === null) return value
    if (isBytes(value)) return isMarked && !Buffer.isBuffer(value) ? packableUint8Array(value) : value
    const replace = (part: unknown): unknown => replaceParts(part, checked, isMarked)
    const entry = classes.classOf(value)
    if (entry !== undefined) {
      // A getter may return another instance than the check saw.
      if (checked.instances?.has(value) !== true)
        return packableOf(value, checkData(value, supported), isMarked)
      return packableInstance(entry.name, replace(checked.instances.get(value)))
    }
    if (Array.isArray(value)) return Array.from(value, replace)
    if (isMapOrSet(value)) return mapMembers(value, replace)
    if (isPlainDate(value)) return value
    return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, replace(part)]))
  }

  return {
    encode: (value) => {
      const checked = checkData(value, supported)
      const isMarked = keepsBuffers && checked.hasBuffer
      const packed = pack(packableOf(value, checked, isMarked))
      return isMarked ? markBuffers(packed) : packed
    },
    decode: unpack,
  }
}
