// The frame that notifies a client of the new owners of moved slots: `type u8 | hints u16`, then for each hint `from u32 | to u32 |
// hasLeader u8 | [leader] | slots u16 | slot u16 ...`.
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { ServerFrame, SlotHint } from './client-frame.ts'
import { checkedFrame } from '../frame/length.ts'
import { serverFrameTypes } from '../frame/types.ts'
import { limits } from '../limits.ts'

export function encodeHints(hints: readonly SlotHint[]): Uint8Array {
  const writer = new ByteWriter(64 + hints.reduce((bytes, { slots }) => bytes + 64 + 2 * slots.length, 0))
  writer.u8(serverFrameTypes.hints, 'frame type')
  writer.u16(hints.length, 'hints')
  for (const { from, to, leader, slots } of hints) {
    writer.u32(from, 'from')
    writer.u32(to, 'to')
    writer.flag(leader !== null)
    if (leader !== null) writer.text(leader, limits.addressBytes, 'leader')
    writer.u16(slots.length, 'slots')
    for (const slot of slots) writer.u16(slot, 'slot')
  }
  return checkedFrame(writer.finish())
}

export function decodeHints(bytes: Uint8Array): ServerFrame {
  const reader = new ByteReader(bytes, 1)
  const hints = Array.from({ length: reader.u16() }, () => readHint(reader))
  reader.end()
  return { type: 'hints', hints }
}

function readHint(reader: ByteReader): SlotHint {
  const from = reader.u32()
  const to = reader.u32()
  const leader = reader.flag() ? reader.text(limits.addressBytes) : null
  const slots = Array.from({ length: reader.u16() }, () => reader.u16())
  if (slots.some((slot) => slot >= limits.slots)) reader.fail('slot out of range')
  return { from, to, leader, slots }
}
