// The layouts that several MessagePack frames share.
import { checked, converted, integer, type Layout, text, view } from '../bytes/msgpack-layout.ts'
import { limits } from '../limits.ts'
import { decodeShardMap, encodeShardMap, type SlotEncoding } from '../map/shard-map-codec.ts'
import type { ShardMap } from '../map/shard-map.ts'

export const name: Layout<string> = text(1, limits.nameBytes)
export const address: Layout<string> = text(1, limits.addressBytes)
export const message: Layout<string> = text(0, limits.messageBytes)
export const requestJson: Layout<string> = text(0, limits.operationBytes)
export const answerJson: Layout<string> = text(0, limits.frameBytes)
export const slot: Layout<number> = integer(0, limits.slots - 1)
export const logTime: Layout<number> = integer(0, limits.logTimeMsMax)

/** `form` matters only to the encoder. The decoder reads every form. */
export const shardMap = (form?: SlotEncoding): Layout<ShardMap> =>
  converted(view, (map: ShardMap) => encodeShardMap(map, form), decodeShardMap)

/** Adds the rule that the hellos of clients and peers share. */
export function hello<Hello extends { readonly protocolMin: number; readonly protocolMax: number }>(
  layout: Layout<Hello>,
): Layout<Hello> {
  return checked(
    layout,
    'protocolMin is greater than protocolMax',
    (sent) => sent.protocolMin <= sent.protocolMax,
  )
}
