// Recognizes the placeholder that a key holds while `getOrSet` loads the real value. Users never see a placeholder.

/** No real value starts with these bytes, because 0xc1 is unused in MessagePack and invalid in UTF-8. */
export const PLACEHOLDER_MARK: Uint8Array = Uint8Array.of(0xc1, ...new TextEncoder().encode('quorate fill'))
/** A placeholder consists of the mark followed by the expiry time of the loader's lease. */
export const PLACEHOLDER_BYTES: number = PLACEHOLDER_MARK.byteLength + 8

/** Whether the bytes are the placeholder of a load. `VACANT` has the expiry time 0, and belongs to none. */
export const isFillLease = (bytes: Uint8Array): boolean =>
  isPlaceholder(bytes) && bytes.subarray(PLACEHOLDER_MARK.byteLength).some((byte) => byte !== 0)

export function isPlaceholder(bytes: Uint8Array): boolean {
  return (
    bytes.byteLength === PLACEHOLDER_BYTES &&
    bytes[0] === PLACEHOLDER_MARK[0] &&
    PLACEHOLDER_MARK.every((byte, index) => bytes[index] === byte)
  )
}
