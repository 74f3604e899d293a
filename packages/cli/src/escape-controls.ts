// Escapes characters that a terminal would obey. Anybody may have written keys, values and what nodes report: an escape sequence
// in them may move the cursor, rename the window or hide a line, and marks for the direction of text may reorder it.

/** C0 and C1 controls, and the marks that override, embed or isolate a direction (Unicode 16, UAX 9, 2). */
const controlCharacters = /[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu
/** Those of them that JSON does not escape. */
const jsonControlCharacters = /[\u007f-\u009f\u202a-\u202e\u2066-\u2069]/g

const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
const named: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/** Returns the text as one line: everything that a terminal would obey becomes an escape, as `\u001b` or `\r`. */
export function escapeLine(text: string): string {
  return text.replace(controlCharacters, (character) => named[character] ?? escaped(character))
}

/** Escapes as `escapeLine` does, but keeps lines and tabs. */
export function escapeText(text: string): string {
  return text.replace(controlCharacters, (character) =>
    character === '\n' || character === '\t' ? character : (named[character] ?? escaped(character)),
  )
}

/** Escapes within JSON, or within YAML that has such characters only between double quotes. The value stays the same. */
export function escapeJson(json: string): string {
  return json.replace(jsonControlCharacters, escaped)
}
