// The default codec: MessagePack, without msgpackr's own record extension, so that any MessagePack decoder can read a value
// that has no `Map`, `Set` or instance of a registered class.
import { createValuePacker, packableInstance, toPackable } from '@quorate/protocol'
import { type BytesAs, buffersIn } from './buffers.ts'
import { ClassRegistry } from './classes.ts'
import type { Codec } from './codec.ts'
import { isMapOrSet, mapMembers } from './collections.ts'
import { type EncodedInstances, plainData, type SupportedTypes } from './plain-data.ts'
import { isBytes, isPlainDate } from './realm.ts'

export interface MsgpackOptions extends Pick<SupportedTypes, 'onBuffer'> {
  readonly classes?: ClassRegistry | undefined
  /** The type in which the `decode` of a class gets binary data. */
  readonly bytes?: BytesAs | undefined
}

export function createMsgpackCodec({
  classes = new ClassRegistry(),
  bytes,
  onBuffer,
}: MsgpackOptions = {}): Codec {
  const supported = { bytes: true, nonFinite: true, bigInt: true, extended: true, classes, onBuffer }
  const { pack, unpack } = createValuePacker((name, data) =>
    classes.revive(name, bytes === 'buffer' ? buffersIn(data, true) : data),
  )

  /** Copies a checked value, and replaces each registered instance with its stored form. */
  const replaceInstances = (value: unknown, instances: EncodedInstances): unknown => {
    if (typeof value !== 'object' || value === null || isBytes(value)) return value
    const replace = (part: unknown): unknown => replaceInstances(part, instances)
    const entry = classes.classOf(value)
    if (entry !== undefined) {
      // A getter may return another instance than the check saw.
      if (!instances.has(value)) return plainData(value, supported, toPackable, replaceInstances)
      return packableInstance(entry.name, replace(instances.get(value)))
    }
    if (Array.isArray(value)) return Array.from(value, replace)
    if (isMapOrSet(value)) return mapMembers(value, replace)
    if (isPlainDate(value)) return value
    return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, replace(part)]))
  }

  return {
    encode: (value) => pack(plainData(value, supported, toPackable, replaceInstances)),
    decode: unpack,
  }
}
