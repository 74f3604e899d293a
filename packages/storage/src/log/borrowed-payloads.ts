// Large payloads go to the disk straight from the memory of their entries. The batch's buffer has a gap in the place of each.

/** Below this size, copying a payload is cheaper than the further views and calls of the checksum. */
export const BORROWED_BYTES_MIN: number = 16 * 1024

export interface BorrowedPayload {
  /** The offset of the gap in the batch. */
  readonly at: number
  readonly payload: Uint8Array
}

/** Returns batch[from..to) as pieces in order. `borrowed` lists the payloads of exactly this range, by ascending offset. */
export function piecesOf(
  batch: Uint8Array,
  from: number,
  to: number,
  borrowed: readonly BorrowedPayload[],
): Uint8Array[] {
  if (borrowed.length === 0) return [batch.subarray(from, to)]
  const pieces: Uint8Array[] = []
  let next = from
  for (const { at, payload } of borrowed) {
    pieces.push(batch.subarray(next, at), payload)
    next = at + payload.length
  }
  if (next < to) pieces.push(batch.subarray(next, to))
  return pieces
}
