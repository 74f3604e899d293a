// Bit-packs the slot table of a shard map, using the fewest bits per slot that can identify a group. A group's slots are scattered, so
// run-length encoding takes ten times as much space.
import type { ByteReader } from '../bytes/byte-reader.ts'
import { limits } from '../limits.ts'

const BYTE_BITS = 8
const UNASSIGNED = 0

interface Packed {
  readonly slots: Uint32Array
  readonly ids: readonly number[]
  readonly packed: Buffer
}

/** Caches of the last table packed and the last table read, because most new maps have the same slots as the previous map. */
let written: Packed | null = null
let last: Packed | null = null

/**
 * Packs each slot as the 1-based index of its group in `ids`, or 0 if the slot is unassigned, lowest bits first. `ids` must contain every
 * group that owns a slot.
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

/** Decodes the output of `packSlots`. The returned array is cached and shared between callers, so do not modify it. */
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

/** Returns the number of bits per group index. The limit on groups in a map keeps this at 16 or less. */
const widthFor = (ids: readonly number[]): number => Math.max(1, 32 - Math.clz32(ids.length))

const isSame = (one: readonly number[], other: readonly number[]): boolean =>
  one.length === other.length && one.every((id, at) => id === other[at])
