// Slot moves between shards, in the form that the meta group records and broadcasts to all nodes.
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { GroupId } from '../identity.ts'
import { limits } from '../limits.ts'

/** A slot move in progress. Its record is deleted once both shards have finished their work. */
export interface SlotMove {
  /** The index of the move's record in the meta log, so ids always increase. It also becomes the epoch of the slots at their new shard. */
  readonly id: number
  readonly from: GroupId
  readonly to: GroupId
  /** The slots that have been neither accepted by the target nor returned to the source, in ascending order. */
  readonly slots: readonly number[]
  /** True if the remaining slots are to be returned to the source. */
  readonly back: boolean
  /** How long a slot may stay frozen during the move, in ms. */
  readonly maxPauseMs: number
}

export function encodeSlotMoves(moves: readonly SlotMove[]): Uint8Array {
  const writer = new ByteWriter(4096)
  writer.u16(moves.length, 'moves')
  for (const { id, from, to, slots, back, maxPauseMs } of moves) {
    writer.positive(id, 'move')
    writer.u32(from, 'from')
    writer.u32(to, 'to')
    writer.flag(back)
    writer.u32(maxPauseMs, 'maxPauseMs')
    writeSlots(writer, slots)
  }
  return writer.finish()
}

/** Throws a `BadFrameError` unless the bytes are valid output of `encodeSlotMoves`. */
export function decodeSlotMoves(bytes: Uint8Array): SlotMove[] {
  const reader = new ByteReader(bytes)
  const moves: SlotMove[] = []
  for (let left = reader.u16(); left > 0; left -= 1) {
    const id = reader.positive()
    const from = reader.u32()
    const to = reader.u32()
    const back = reader.flag()
    const maxPauseMs = reader.u32()
    moves.push({ id, from, to, slots: readSlots(reader), back, maxPauseMs })
  }
  reader.end()
  return moves
}

/** Encodes slots, which must be ascending, as `count u16 | slot u16 ...`. */
export function encodeSlots(slots: readonly number[]): Uint8Array {
  const writer = new ByteWriter(2 + 2 * slots.length)
  writeSlots(writer, slots)
  return writer.finish()
}

/** Throws a `BadFrameError` unless the bytes are valid output of `encodeSlots`. */
export function decodeSlots(bytes: Uint8Array): number[] {
  const reader = new ByteReader(bytes)
  const slots = readSlots(reader)
  reader.end()
  return slots
}

function writeSlots(writer: ByteWriter, slots: readonly number[]): void {
  writer.u16(slots.length, 'slots')
  for (const slot of slots) writer.u16(slot, 'slot')
}

function readSlots(reader: ByteReader): number[] {
  const slots: number[] = []
  let last = -1
  for (let left = reader.u16(); left > 0; left -= 1) {
    const slot = reader.u16()
    if (slot <= last || slot >= limits.slots) reader.fail('slots are out of range or not ascending')
    slots.push(slot)
    last = slot
  }
  return slots
}
