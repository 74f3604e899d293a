// Compares, copies and views the short ranges of bytes of which members consist.

/** Up to this length, a loop is faster than a call into Node. */
const SHORT_BYTES = 48

export const compareBytes = (left: Buffer, right: Buffer): number => compareRange(left, 0, left.length, right)

/** The caller knows that the first `equalBytes` are equal. */
export function compareRange(bytes: Buffer, from: number, to: number, other: Buffer, equalBytes = 0): number {
  const common = Math.min(to - from, other.length)
  for (let index = equalBytes; index < common; index += 1) {
    const difference = (bytes[from + index] ?? 0) - (other[index] ?? 0)
    if (difference !== 0) return difference
    if (index === SHORT_BYTES) return bytes.compare(other, 0, other.length, from, to)
  }
  return to - from - other.length
}

/** Reads a big-endian, signed word. Bytes after the end count as 0. */
export function wordAt(bytes: Buffer, at: number): number {
  if (at + 4 <= bytes.length)
    return (
      ((bytes[at] ?? 0) << 24) |
      ((bytes[at + 1] ?? 0) << 16) |
      ((bytes[at + 2] ?? 0) << 8) |
      (bytes[at + 3] ?? 0)
    )
  let word = 0
  for (let index = at; index < bytes.length; index += 1)
    word |= (bytes[index] ?? 0) << (24 - 8 * (index - at))
  return word
}

/** Returns the offset in `target` after the copied bytes. */
export function copyRange(source: Buffer, from: number, to: number, target: Buffer, at: number): number {
  if (to - from > SHORT_BYTES) source.copy(target, at, from, to)
  else for (let index = from; index < to; index += 1) target[at + index - from] = source[index] ?? 0
  return at + to - from
}
