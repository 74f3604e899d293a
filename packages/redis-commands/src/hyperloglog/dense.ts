// The dense encoding of a HyperLogLog. Three bytes hold four registers of six bits, from the least significant bit on.
import { DENSE_BYTES, HEADER_BYTES, markDense } from './header.ts'
import { type RegisterUpdate, REGISTERS } from './registers.ts'

const RANK_MASK = 0b11_1111

const offsetOf = (index: number): number => HEADER_BYTES + 3 * (index >>> 2)
const shiftOf = (index: number): number => 6 * (index & 3)
const groupAt = (value: Buffer, at: number): number =>
  (value[at] ?? 0) | ((value[at + 1] ?? 0) << 8) | ((value[at + 2] ?? 0) << 16)

export const denseRankAt = (value: Buffer, index: number): number =>
  (groupAt(value, offsetOf(index)) >>> shiftOf(index)) & RANK_MASK

export function writeDenseRank(value: Buffer, { index, rank }: RegisterUpdate): void {
  const [at, shift] = [offsetOf(index), shiftOf(index)]
  value.writeUIntLE((groupAt(value, at) & ~(RANK_MASK << shift)) | (rank << shift), at, 3)
}

/** Raises each of `registers` to the rank that it has in `value`. */
export function mergeDense(value: Buffer, registers: Uint8Array): void {
  for (let index = 0, at = HEADER_BYTES; index < REGISTERS; at += 3)
    for (let group = groupAt(value, at), end = index + 4; index < end; index += 1, group >>>= 6) {
      const rank = group & RANK_MASK
      if (rank > (registers[index] ?? 0)) registers[index] = rank
    }
}

/** Returns a dense value that keeps the header of `before`, apart from its encoding. */
export function encodeDense(before: Buffer, registers: Uint8Array): Buffer {
  const value = Buffer.alloc(DENSE_BYTES)
  before.copy(value, 0, 0, HEADER_BYTES)
  markDense(value)
  for (let index = 0; index < REGISTERS; index += 4) {
    let group = 0
    for (let next = index; next < index + 4; next += 1) group |= (registers[next] ?? 0) << shiftOf(next)
    value.writeUIntLE(group, offsetOf(index), 3)
  }
  return value
}
