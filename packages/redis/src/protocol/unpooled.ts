// Copies bytes that may wait for long out of Node's pool for small buffers. Otherwise each of them would keep a whole slab of that pool in
// memory, which no limit counts (docs/correctness.md, rule 55).
import { lengthOfParts, offHeap } from '@quorate/protocol'

const isPooled = ({ length, buffer }: Buffer): boolean => length !== buffer.byteLength

export function unpooledBuffer(bytes: Buffer): Buffer {
  if (!isPooled(bytes)) return bytes
  const own = offHeap(Buffer.allocUnsafeSlow(bytes.length))
  bytes.copy(own)
  return own
}

/** The copies share one allocation, because a command can have a million arguments. */
export function unpooledWords(words: readonly Buffer[]): Buffer[] {
  const own = offHeap(Buffer.allocUnsafeSlow(lengthOfParts(words.filter(isPooled))))
  let end = 0
  return words.map((word) => {
    if (!isPooled(word)) return word
    end += word.copy(own, end)
    return own.subarray(end - word.length, end)
  })
}
