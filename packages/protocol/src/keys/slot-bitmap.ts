// Sets of slots as bitmaps of 2,048 bytes: bit `slot & 7` of byte `slot >> 3`.
import { limits } from '../limits.ts'

/**
 * Returns the lowest slot of the bitmap at or above `from`, or `limits.slots` if there is none. It skips empty bytes, because a SCAN sends
 * thousands of bitmaps with only a few slots each.
 */
export function nextSlotIn(bitmap: Uint8Array, from: number): number {
  let at = from >> 3
  let bits = (bitmap[at] ?? 0) & (0xff << (from & 7))
  while (bits === 0) {
    at += 1
    if (at >= bitmap.length) return limits.slots
    bits = bitmap[at] ?? 0
  }
  return at * 8 + 31 - Math.clz32(bits & -bits)
}
