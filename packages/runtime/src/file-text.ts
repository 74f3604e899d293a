// Decodes a small file that a person has saved, such as settings, a token or a certificate.
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js'

/**
 * Decodes as the WHATWG standard does: a byte-order mark names the encoding, the default is UTF-8, and invalid bytes become U+FFFD.
 * Normalizes line endings to LF, because the YAML spec (5.4) treats a lone CR as a line break but the YAML library does not.
 * @throws RangeError if the text has a NUL, which none of these files may have.
 */
export function decodeText(bytes: Uint8Array): string {
  const text = legacyHookDecode(bytes)
  if (text.includes('\0'))
    throw new RangeError(
      'the file contains NUL bytes; if it is UTF-16 without a byte-order mark, save it as UTF-8',
    )
  return text.replaceAll(/\r\n?/g, '\n')
}
