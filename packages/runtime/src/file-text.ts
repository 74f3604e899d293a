// Decodes a config file in any Unicode encoding that an editor or shell may have used.

/**
 * Replaces invalid bytes, such as those of a legacy code page, with U+FFFD and strips the byte-order mark. Normalizes line endings to LF,
 * because the YAML spec (5.4) treats a lone CR as a line break but the YAML library does not.
 */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes).replaceAll(/\r\n?/g, '\n')
}

/** Detects the encoding from the byte-order mark, or else from the first character, which YAML requires to be ASCII (YAML 1.2.2, 5.2). */
function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  if (second === 0) return 'utf-16le'
  return first === 0 ? 'utf-16be' : 'utf-8'
}
