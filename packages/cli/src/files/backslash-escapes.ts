// Reads the escapes of PostgreSQL's COPY and of MySQL's INTO OUTFILE and --batch (docs/operations/files.md, "Files of databases").
// MySQL puts a backslash before the delimiter, quote or line end itself. The parser of CSV would take those for its own, so
// `withHexEscapes` rewrites them before it, and `unescaped` decodes each cell after it.

/** Yields the same text, in which each escaped delimiter, quote and line end has the form `\x2c`. */
export async function* withHexEscapes(texts: AsyncIterable<string>): AsyncGenerator<string> {
  let rest = ''
  for await (const text of texts) {
    const whole = rest + text
    rest = ''
    yield whole.replaceAll(/\\(\r\n|[^]|$)/g, (escape: string, escaped: string, at: number) => {
      // The next piece has the rest of this escape, or perhaps the LF of its CRLF.
      if (at + escape.length === whole.length && (escaped === '' || escaped === '\r')) {
        rest = escape
        return ''
      }
      return /^[,;|"\t\r\n]/.test(escaped) ? escaped.replaceAll(/[^]/g, hexEscapeOf) : escape
    })
  }
  if (rest !== '') yield rest
}

const hexEscapeOf = (character: string): string =>
  `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`

const controls: Readonly<Record<string, string>> = {
  0: '\0',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  Z: '\x1a',
}

/** Decodes a cell. As in both databases, a backslash before any other character stands for that character. */
export const unescaped = (cell: string): string =>
  cell.replaceAll(/\\(?:x([0-7][\da-f])|([^]))/g, (_, hex: string | undefined, character: string) =>
    hex === undefined ? (controls[character] ?? character) : String.fromCharCode(Number.parseInt(hex, 16)),
  )

/** Returns how many line ends of the file `withHexEscapes` has hidden in this cell. */
export function escapedLineEnds(cell: string): number {
  let count = 0
  for (const [escape] of cell.matchAll(/\\(?:x0a|\\)/g)) if (escape === '\\x0a') count += 1
  return count
}
