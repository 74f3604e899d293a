// How to recognize the value that a key holds while `getOrSet` loads the real one. Users never see a placeholder.

/** No value begins so: 0xc1 is unused in MessagePack and cannot occur in UTF-8. */
export const PLACEHOLDER_MARK: Uint8Array = Uint8Array.of(0xc1, ...new TextEncoder().encode('quorate fill'))
/** The mark, and the end of the loader's lease. */
export const PLACEHOLDER_BYTES: number = PLACEHOLDER_MARK.byteLength + 8

export function isPlaceholder(bytes: Uint8Array): boolean {
  return (
    bytes.byteLength === PLACEHOLDER_BYTES &&
    bytes[0] === PLACEHOLDER_MARK[0] &&
    PLACEHOLDER_MARK.every((byte, index) => bytes[index] === byte)
  )
}
