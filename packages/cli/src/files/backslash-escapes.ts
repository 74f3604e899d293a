// Reads the escapes of PostgreSQL's COPY and of MySQL's INTO OUTFILE and --batch (docs/operations/files.md, "Files of databases").
// MySQL puts a backslash before the delimiter, quote or line end itself. The parser of CSV would take those for its own, so
// `withHexEscapes` rewrites them before it, and `unescaped` decodes each cell after it.
// A cell can have millions of escapes, and a replacement by a regular expression is several times slower than these loops.

const hexEscapeOf = (character: string): string =>
  `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`

const HEX_ESCAPES = new Map(
  [',', ';', '|', '"', '\t', '\r', '\n', '\r\n'].map((text) => [text, text.replaceAll(/[^]/g, hexEscapeOf)]),
)

/** Yields the same text, in which each escaped delimiter, quote and line end has the form `\x2c`. */
export async function* withHexEscapes(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let rest = ''
  for await (const text of chunks) {
    const buffered = rest + text
    const parts: string[] = []
    let [from, end] = [0, buffered.length]
    for (let at = buffered.indexOf('\\'); at !== -1; at = buffered.indexOf('\\', at + 2)) {
      const escaped = buffered.startsWith('\r\n', at + 1) ? '\r\n' : buffered.charAt(at + 1)
      const hex = HEX_ESCAPES.get(escaped)
      // The next piece has the rest of this escape, or perhaps the LF of its CRLF.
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

/** The ASCII character of each hex escape, by the three characters after its backslash. */
const HEX_CHARACTERS = new Map(
  Array.from({ length: 128 }, (_, code) => String.fromCharCode(code)).map((one) => [
    hexEscapeOf(one).slice(1),
    one,
  ]),
)

/** Decodes a cell. As in both databases, a backslash before any other character stands for that character. */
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

/** Returns how many line ends of the file `withHexEscapes` has hidden in this cell. */
export function escapedLineEnds(cell: string): number {
  let count = 0
  for (let at = cell.indexOf('\\'); at !== -1; at = cell.indexOf('\\', at + 2))
    if (cell.startsWith('x0a', at + 1)) count += 1
  return count
}
