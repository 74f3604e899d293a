// The slots of a shard map with as few bits for each as its groups need. Slots are scattered, so that runs of them take ten times as much.
import type { ByteReader } from '../bytes/byte-reader.ts'
import { limits } from '../limits.ts'

const BYTE_BITS = 8
const UNASSIGNED = 0

interface Packed {
  readonly slots: Uint32Array
  readonly ids: readonly number[]
  readonly packed: Buffer
}

/** What was packed last, and what was read last: most new maps have the slots of the one before. */
let written: Packed | null = null
let last: Packed | null = null

/**
 * Returns for each slot the place of its group in `ids`, counted from 1; 0 if it has none. The lowest bits come first. `ids` holds the group
 * of every slot.
 */
export function packSlots(slots: Uint32Array, ids: readonly number[]): Uint8Array {
  if (written?.slots === slots && isSame(written.ids, ids)) return written.packed
  const width = widthFor(ids)
  const indexes = new Map(ids.map((id, at) => [id, at + 1]))
  const packed = Buffer.alloc((slots.length * width) / BYTE_BITS)
  let [bits, count, at] = [0, 0, 0]
  for (const group of slots) {
    bits |= (indexes.get(group) ?? UNASSIGNED) << count
    for (count += width; count >= BYTE_BITS; count -= BYTE_BITS) {
      packed[at] = bits
      at += 1
      bits >>>= BYTE_BITS
    }
  }
  written = { slots, ids, packed }
  return packed
}

/** Reads what `packSlots` returned. The same bytes give the same slots, which are shared: do not change them. */
export function readPackedSlots(reader: ByteReader, ids: readonly number[]): Uint32Array {
  const width = widthFor(ids)
  const packed = reader.view((limits.slots * width) / BYTE_BITS)
  if (last?.packed.equals(packed) === true && isSame(last.ids, ids)) return last.slots
  const slots = new Uint32Array(limits.slots)
  const mask = (1 << width) - 1
  let [bits, count, at] = [0, 0, 0]
  for (let slot = 0; slot < slots.length; slot += 1) {
    for (; count < width; count += BYTE_BITS) {
      bits |= (packed[at] ?? 0) << count
      at += 1
    }
    const index = bits & mask
    if (index > ids.length) reader.fail('a slot is assigned to an unknown group')
    slots[slot] = index === 0 ? UNASSIGNED : (ids[index - 1] ?? UNASSIGNED)
    bits >>>= width
    count -= width
  }
  last = { ids, packed: Buffer.from(packed), slots }
  return slots
}

/** Returns how many bits hold a place, at most 16: a map has no more groups than that. */
const widthFor = (ids: readonly number[]): number => Math.max(1, 32 - Math.clz32(ids.length))

const isSame = (one: readonly number[], other: readonly number[]): boolean =>
  one.length === other.length && one.every((id, at) => id === other[at])
