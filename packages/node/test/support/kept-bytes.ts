// Measures the memory that arrays keep alive (rule 55).
import { retained } from '@quorate/protocol'

/** Returns the total size of the buffers behind the arrays. */
export function keptBytes(arrays: Iterable<Uint8Array>): number {
  const buffers = new Set(Array.from(arrays, ({ buffer }) => buffer))
  return [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)
}

/** Uses up a slab of each kind that short-lived frames share, as the replies to a few reads do. */
export function passFrames(): void {
  for (let frames = 0; frames < 64; frames += 1) {
    retained(Buffer.allocUnsafe(2_000))
  }
}
