// Decodes the backslash escapes of PostgreSQL's COPY and of MySQL's INTO OUTFILE and --batch (docs/operations/files.md, "Files of
// databases").
//
// MySQL puts a backslash before a literal delimiter, quote or newline, which the CSV parser would still treat as syntax. So
// `withHexEscapes` rewrites these escapes before parsing, and `unescaped` decodes each cell afterwards.
//
// Both use loops, because a cell can contain millions of escapes and regular expression replacement is several times slower.
//
// With `--backslash-escapes`, a row whose value is `\N` is refused. Without it, backslashes stay, and the import warns you if they look
// like escapes. `mysql --batch` writes NULL as the text `NULL`, which also causes a warning.

const hexEscapeOf = (character: string): string =>
  `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`

const HEX_ESCAPES = new Map(
  [',', ';', '|', '"', '\t', '\r', '\n', '\r\n'].map((text) => [text, text.replaceAll(/[^]/g, hexEscapeOf)]),
)

/** Rewrites each escaped delimiter, quote and newline as a hex escape such as `\x2c`. */
export async function* withHexEscapes(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let rest = ''
  for await (const text of chunks) {
    const buffered = rest + text
    const parts: string[] = []
    let [from, end] = [0, buffered.length]
    for (let at = buffered.indexOf('\\'); at !== -1; at = buffered.indexOf('\\', at + 2)) {
      const escaped = buffered.startsWith('\r\n', at + 1) ? '\r\n' : buffered.charAt(at + 1)
      const hex = HEX_ESCAPES.get(escaped)
      // Defer this escape to the next chunk, which holds the escaped character or possibly the LF of a CRLF.
      if (escaped === '' || (escaped === '\r' && at + 2 === buffered.length)) end = at
      else if (hex !== undefined) {
        if (at > from) parts.push(buffered.slice(from, at))
        parts.push(hex)
        from = at + 1 + escaped.length
      }
    }
    rest = buffered.slice(end)
    yield parts.join('') + buffered.slice(from, end)
  }
  if (rest !== '') yield rest
}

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

/** Maps each hex escape, without its backslash, to its ASCII character. */
const HEX_CHARACTERS = new Map(
  Array.from({ length: 128 }, (_, code) => String.fromCharCode(code)).map((one) => [
    hexEscapeOf(one).slice(1),
    one,
  ]),
)

/** Decodes a cell. As in PostgreSQL and MySQL, an unrecognized escape yields the character after the backslash. */
export function unescaped(cell: string): string {
  const parts: string[] = []
  let from = 0
  for (let at = cell.indexOf('\\'); at !== -1 && at + 1 < cell.length; at = cell.indexOf('\\', from)) {
    const escaped = cell.charAt(at + 1)
    const hex = escaped === 'x' ? HEX_CHARACTERS.get(cell.slice(at + 1, at + 4)) : undefined
    if (at > from) parts.push(cell.slice(from, at))
    parts.push(hex ?? controls[escaped] ?? escaped)
    from = at + (hex === undefined ? 2 : 4)
  }
  return parts.join('') + cell.slice(from)
}

/** Returns how many of the file's newlines `withHexEscapes` has replaced in this cell. */
export function escapedLineEnds(cell: string): number {
  let count = 0
  for (let at = cell.indexOf('\\'); at !== -1; at = cell.indexOf('\\', at + 2))
    if (cell.startsWith('x0a', at + 1)) count += 1
  return count
}
