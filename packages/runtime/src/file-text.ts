// Decodes a settings file, in whichever form of Unicode an editor or a shell has saved it.

/**
 * Puts U+FFFD for bytes that are no Unicode, as in a file of an old code page. Drops a byte-order mark. Ends every line with a
 * line feed: to YAML a carriage return alone ends a line too (5.4), which its library does not know.
 */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes).replaceAll(/\r\n?/g, '\n')
}

/** Reads the encoding from the byte-order mark; without one from the first character, which YAML wants to be ASCII (YAML 1.2.2, 5.2). */
function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  if (second === 0) return 'utf-16le'
  return first === 0 ? 'utf-16be' : 'utf-8'
}
