// Decodes a file in chunks. The encoding is either detected with certainty or given by the user; it is never guessed from the letters in
// the text.
//
// If a file mixes lines of UTF-8 with lines of a code page, the import refuses it, or warns where a short line could be either.
import { isUtf8 } from 'node:buffer'
import { HintedError, UsageError } from '../exit-code.ts'
import { decoderOf, iconvNameOf } from './encodings.ts'
import { LINE_CHARACTERS_MAX } from './entry.ts'
import { TextLineSplitter } from './line-splitter.ts'

/** Streams the file's bytes. Each call starts again from the beginning. */
export type Chunks = () => AsyncIterable<Uint8Array>

/** The magic bytes of file formats that users may mistake for importable text. */
const unsupportedFormats: readonly (readonly [start: string, what: string, hint: string])[] = [
  ['\x1f\x8b', 'is compressed', 'gunzip -c FILE | quorate import -'],
  ['PK\x03\x04', 'is a workbook or a ZIP archive', 'save the sheet as CSV'],
  ['\xd0\xcf\x11\xe0', 'is a workbook', 'save the sheet as CSV'],
  ['quorate backup\n', 'is a backup', 'use "quorate restore" instead'],
  ['REDIS00', 'is a Redis RDB dump', 'quorate import reads JSON lines and CSV'],
  ['\xff\xfe\0\0', 'is UTF-32', 'save it as UTF-8'],
  ['\0\0\xfe\xff', 'is UTF-32', 'save it as UTF-8'],
]
const byteOrderMarks = { '\xef\xbb\xbf': 'utf-8', '\xff\xfe': 'utf-16le', '\xfe\xff': 'utf-16be' }
/** Every import file contains some of these characters, so they reveal the byte order of UTF-16. */
const SEPARATORS = new Set(Buffer.from('\n\r\t,;"'))

/**
 * Returns the encoding of a file that starts with `head`. A byte-order mark takes precedence over `named`.
 * @throws UsageError
 */
export function detectEncoding(head: Uint8Array, named: string | undefined): string {
  const start = Buffer.from(head.subarray(0, 16)).toString('latin1')
  const other = unsupportedFormats.find(([bytes]) => start.startsWith(bytes))
  if (other !== undefined) throw new UsageError(`the file ${other[1]}`, other[2])
  const certain = Object.entries(byteOrderMarks).find(([mark]) => start.startsWith(mark))?.[1] ?? named
  if (certain !== undefined) return certain
  if (!head.includes(0)) return 'utf-8'
  let [little, big] = [0, 0]
  for (let at = 0; at + 1 < head.length; at += 2) {
    if (head[at + 1] === 0 && SEPARATORS.has(head[at] ?? 0)) little += 1
    if (head[at] === 0 && SEPARATORS.has(head[at + 1] ?? 0)) big += 1
  }
  // Require a NUL next to most separators, so that a stray NUL in UTF-8 is not mistaken for UTF-16.
  const half = head.filter((byte) => SEPARATORS.has(byte)).length / 2
  if (little > Math.max(4 * big, half)) return 'utf-16le'
  if (big > Math.max(4 * little, half)) return 'utf-16be'
  throw new UsageError(
    'the file contains NUL bytes and may be binary',
    'if it is text, specify its --encoding, for example utf-8',
  )
}

/**
 * Yields the text without its byte-order mark.
 * @throws HintedError if the bytes are not valid in this encoding.
 */
export async function* decodeChunks(chunks: Chunks, encoding: string): AsyncGenerator<string> {
  const decoder = decoderOf(encoding)
  let decoded = 0
  const decode = async (chunk?: Uint8Array): Promise<string> => {
    try {
      return decoder(chunk)
    } catch {
      throw decodeError(await findInvalidLine(chunks, encoding, decoded), encoding)
    }
  }
  for await (const chunk of chunks()) {
    yield await decode(chunk)
    decoded += chunk.length
  }
  yield await decode()
}

function decodeError(line: number, encoding: string): HintedError {
  const iconv = iconvNameOf(encoding)
  if (iconv !== undefined)
    return new HintedError(
      `line ${line} is not valid ${encoding}, or has a character that Node cannot decode`,
      `save the file as UTF-8, or convert it: iconv -f ${iconv} -t UTF-8 FILE | quorate import -`,
    )
  return new HintedError(
    `line ${line} is not valid ${encoding}`,
    "specify the file's encoding; Excel in Western Europe and America saves CSV with --encoding windows-1252",
  )
}

/**
 * A decoder does not report the position of an error. So this function re-reads the file, and decodes byte by byte after the first `good`
 * bytes.
 */
async function findInvalidLine(chunks: Chunks, encoding: string, good: number): Promise<number> {
  const decoder = decoderOf(encoding)
  const splitter = new TextLineSplitter()
  let [line, read] = [1, 0]
  for await (const chunk of chunks()) {
    const step = read < good ? chunk.length : 1
    read += chunk.length
    try {
      for (let at = 0; at < chunk.length; at += step)
        line += splitter.push(decoder(chunk.subarray(at, at + step))).length
      // Discard the partial line, because only the line count is needed.
      splitter.rest = ''
    } catch {
      break
    }
  }
  return line
}

/**
 * Matches valid UTF-8 that text in a legacy code page is unlikely to form by chance. A match needs either of these:
 * - three non-ASCII characters
 * - a common lead byte: 0xC2, 0xC3 or 0xE2, as in °, ü and €
 *
 * For example, `Spaß…` in windows-1252 and `Ні` in windows-1251 happen to be valid UTF-8, but do not match.
 */
const SURELY_UTF8 = /[\xc2\xc3\xe2]|[\xc4-\xf4][^\xc4-\xf4]*[\xc4-\xf4][^\xc4-\xf4]*[\xc4-\xf4]/

/**
 * Decoding with a code page never fails, so a UTF-8 file would be silently garbled, with Ã¼ for each ü.
 * @throws UsageError
 */
export async function refuseUtf8AsCodePage(
  chunks: Chunks,
  encoding: string,
  note: (text: string) => void,
): Promise<void> {
  if (encoding.startsWith('utf-')) return
  const { notUtf8, surelyUtf8, maybeUtf8 } = await firstLinesOf(chunks)
  if (/^(?:gb|big5|euc-|shift_jis)/.test(encoding)) {
    // For double-byte encodings, warn instead of failing, because short text in them is often valid UTF-8 by chance.
    if (notUtf8 === undefined && (surelyUtf8 ?? maybeUtf8) !== undefined)
      note(
        `the file is read as ${encoding}, but is also valid UTF-8: check its non-ASCII characters, or omit --encoding`,
      )
    return
  }
  if (notUtf8 === undefined && (surelyUtf8 ?? maybeUtf8) !== undefined)
    throw new UsageError(`the file is UTF-8, not ${encoding}`, 'omit --encoding')
  if (surelyUtf8 !== undefined)
    throw new UsageError(
      `the file seems to mix encodings: line ${surelyUtf8} is valid UTF-8, and line ${notUtf8} is not`,
      `import its parts separately; if all of it is ${encoding}, save it as UTF-8`,
    )
  if (maybeUtf8 !== undefined)
    note(`line ${maybeUtf8} is read as ${encoding}, but is also valid UTF-8: check its non-ASCII characters`)
}

/** The first line number in each category. Pure ASCII lines belong to no category. */
type FirstLines = Partial<Record<'notUtf8' | 'surelyUtf8' | 'maybeUtf8', number>>

async function firstLinesOf(chunks: Chunks): Promise<FirstLines> {
  const first: FirstLines = {}
  let line = 0
  for await (const lines of byteLinesOf(chunks)) {
    for (const bytes of lines) {
      line += 1
      if (!/[\x80-\xff]/.test(bytes)) continue
      if (!isUtf8(Buffer.from(bytes, 'latin1'))) first.notUtf8 ??= line
      else first[SURELY_UTF8.test(bytes) ? 'surelyUtf8' : 'maybeUtf8'] ??= line
    }
  }
  return first
}

/** Yields the lines of each chunk, with one character per byte. Stops at an overlong line, which the readers will reject anyway. */
async function* byteLinesOf(chunks: Chunks): AsyncGenerator<string[]> {
  const splitter = new TextLineSplitter()
  for await (const chunk of chunks()) {
    yield splitter.push(Buffer.from(chunk).toString('latin1'))
    if (splitter.rest.length > LINE_CHARACTERS_MAX) return
  }
  yield [splitter.rest]
}
