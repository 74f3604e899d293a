// Escapes terminal control characters. Keys, values and node reports are untrusted: escape sequences in them could move the cursor, retitle
// the window or hide a line, and bidirectional marks could reorder the text.

/** The C0 and C1 controls, and the bidirectional override, embedding and isolate characters (Unicode 16, UAX 9, 2). */
const controlCharacters = /[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu
/** The subset of `controlCharacters` that JSON does not escape. */
const jsonControlCharacters = /[\u007f-\u009f\u202a-\u202e\u2066-\u2069]/g

const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
const named: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/** Returns the text as a single line, with all control characters replaced by escapes such as `\u001b` or `\r`. */
export function escapeLine(text: string): string {
  return text.replace(controlCharacters, (character) => named[character] ?? escaped(character))
}

/** Like `escapeLine`, but keeps newlines and tabs. */
export function escapeText(text: string): string {
  return text.replace(controlCharacters, (character) =>
    character === '\n' || character === '\t' ? character : (named[character] ?? escaped(character)),
  )
}

/**
 * Escapes control characters in JSON without changing the parsed value. Also works for YAML in which they occur only inside double quotes.
 */
export function escapeJson(json: string): string {
  return json.replace(jsonControlCharacters, escaped)
}
