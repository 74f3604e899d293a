// Prepares untrusted keys and values for display: visible escapes, indented JSON, and hex dumps.
import { latin1Of } from '@quorate/inspection/browser'

export interface Token {
  readonly kind: 'plain' | 'escape' | 'name' | 'string' | 'literal'
  readonly text: string
}

/** Controls, line separators and format characters. The last include the direction marks, which would reorder the text around them. */
const INVISIBLE = /([\p{Cc}\p{Cf}\p{Zl}\p{Zp}])/u
/** The invisible characters that are not escaped in values: line breaks, tabs, and the joiners that emoji and some scripts need. */
const KEPT_IN_VALUES = '\n\t\u200c\u200d'
const named: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

export const escapeInvisible = (text: string, isValue: boolean): Token[] =>
  text
    .split(INVISIBLE)
    .map((part, at): Token =>
      at % 2 === 0 || (isValue && KEPT_IN_VALUES.includes(part))
        ? { kind: 'plain', text: part }
        : { kind: 'escape', text: named[part] ?? escapeOf(part) },
    )

function escapeOf(character: string): string {
  const code = character.codePointAt(0) ?? 0
  const hex = code.toString(16)
  if (code < 0x80) return `\\x${hex.padStart(2, '0')}`
  return code > 0xff_ff ? `\\u{${hex}}` : `\\u${hex.padStart(4, '0')}`
}

/** Writes the UTF-8 bytes of the text as a search accepts them, such as `\x0a`. */
export const byteEscapesOf = (text: string): string =>
  Array.from(new TextEncoder().encode(text), (byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('')

/** Returns an equivalent search that an input field can show. A field would drop line breaks and obey direction marks. */
export const escapeSearch = (search: string): string =>
  search.replaceAll(new RegExp(INVISIBLE, 'gu'), byteEscapesOf)

/** Without a limit, the indentation of deeply nested arrays would grow with the square of their length. */
const INDENT_MAX = 16

/** Indents JSON without parsing it, so that long numbers keep their digits, and a value that was cut is still readable. */
export function formatJson(json: string): Token[] {
  const parts = json.match(/"(?:\\.|[^"\\])*"?|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g) ?? []
  let depth = 0
  const newline = (change: number): string => {
    depth += change
    return `\n${'  '.repeat(Math.max(0, Math.min(depth, INDENT_MAX)))}`
  }
  return parts.map((text, at): Token => {
    if (text === '{' || text === '[') return { kind: 'plain', text: text + newline(1) }
    if (text === '}' || text === ']') return { kind: 'plain', text: newline(-1) + text }
    if (text === ',') return { kind: 'plain', text: text + newline(0) }
    if (text === ':') return { kind: 'plain', text: ': ' }
    if (!text.startsWith('"')) return { kind: 'literal', text }
    return { kind: parts[at + 1] === ':' ? 'name' : 'string', text }
  })
}

/** Formats bytes as `xxd` does: offset, 16 bytes, and their printable characters. */
export const hexDump = (hex: string): string =>
  (hex.match(/.{1,32}/g) ?? [])
    .map((line, at) => {
      const ascii = latin1Of(line).replaceAll(/[^ -~]/g, '.')
      return `${(at * 16).toString(16).padStart(4, '0')}  ${line.replaceAll(/.{4}/g, '$& ').padEnd(40)} ${ascii}`
    })
    .join('\n')
