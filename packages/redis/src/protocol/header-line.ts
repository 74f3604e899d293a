// Writes the line that precedes a string or a list in RESP, such as `$5` or `*12`, without making a string.

export const CR = 0x0d
export const LF = 0x0a
export const BULK = 0x24
const ZERO = 0x30

/** Returns the length of the line: a type byte, the digits of `count`, and the end of the line. */
export function headerBytes(count: number): number {
  let bytes = 4
  for (let limit = 10; count >= limit; limit *= 10) bytes += 1
  return bytes
}

/** Returns the offset after the line. */
export function writeHeader(bytes: Buffer, from: number, type: number, count: number): number {
  const end = from + headerBytes(count)
  bytes[from] = type
  for (let at = end - 3, rest = count; at > from; at -= 1, rest = (rest / 10) | 0)
    bytes[at] = ZERO + (rest % 10)
  bytes[end - 2] = CR
  bytes[end - 1] = LF
  return end
}
