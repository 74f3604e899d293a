// Sets of slots in the bitmap format that nodes send. A slot is bit `slot & 7` of byte `slot >> 3`.
import { limits } from '@quorate/protocol'

/** An inclusive range of consecutive slots. */
export type SlotInterval = readonly [first: number, last: number]

export const emptySlotBitmap = (): Uint8Array => new Uint8Array(limits.slots / 8)

export const hasSlot = (bits: Uint8Array, slot: number): boolean =>
  ((bits[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0

export const isEmpty = (bits: Uint8Array): boolean => bits.every((byte) => byte === 0)

export const intersects = (left: Uint8Array, right: Uint8Array): boolean =>
  left.some((byte, at) => (byte & (right[at] ?? 0)) !== 0)

export const union = (left: Uint8Array, right: Uint8Array): Uint8Array =>
  left.map((byte, at) => byte | (right[at] ?? 0))

export const difference = (left: Uint8Array, right: Uint8Array): Uint8Array =>
  left.map((byte, at) => byte & ~(right[at] ?? 0))

export function countSlots(bits: Uint8Array): number {
  let count = 0
  for (let slot = 0; slot < limits.slots; slot += 1) if (hasSlot(bits, slot)) count += 1
  return count
}

export function toIntervals(bits: Uint8Array): SlotInterval[] {
  const runs: SlotInterval[] = []
  for (let slot = 0; slot < limits.slots; slot += 1) {
    if (!hasSlot(bits, slot)) continue
    const first = slot
    while (slot + 1 < limits.slots && hasSlot(bits, slot + 1)) slot += 1
    runs.push([first, slot])
  }
  return runs
}

/** Returns null unless the intervals are ascending and separated by gaps, so that each set of slots has only one representation. */
export function fromIntervals(runs: unknown): Uint8Array | null {
  if (!Array.isArray(runs)) return null
  const bits = emptySlotBitmap()
  let next = 0
  for (const run of runs as unknown[]) {
    const [first, last, ...more] = Array.isArray(run) ? (run as unknown[]) : []
    if (!Number.isInteger(first) || !Number.isInteger(last) || more.length > 0) return null
    const [from, to] = [first as number, last as number]
    if (from < next || from > to || to >= limits.slots) return null
    for (let slot = from; slot <= to; slot += 1) bits[slot >> 3] = (bits[slot >> 3] ?? 0) | (1 << (slot & 7))
    next = to + 2
  }
  return bits
}
