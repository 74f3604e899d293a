// Decodes a file in chunks. The encoding is named by a byte-order mark or by the user, or else it is UTF-8; it is never guessed.
//
// The library's decoders follow the WHATWG standard. Node's own garble a part of several encodings, such as `euc-kr` and `big5`.
import { isAscii } from 'node:buffer'
import { getBOMEncoding, legacyHookDecode, TextDecoder } from '@exodus/bytes/encoding.js'
import { HintedError, UsageError } from '../exit-code.ts'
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

/**
 * Returns the encoding of a file that starts with `head`. A byte-order mark takes precedence over `named`.
 * @throws UsageError
 */
export function encodingOf(head: Uint8Array, named: string | undefined): string {
  const start = Buffer.from(head.subarray(0, 16)).toString('latin1')
  const other = unsupportedFormats.find(([bytes]) => start.startsWith(bytes))
  if (other !== undefined) throw new UsageError(`the file ${other[1]}`, other[2])
  const encoding = getBOMEncoding(head) ?? named
  if (encoding === undefined && head.includes(0))
    throw new UsageError(
      'the file contains NUL bytes, so it is binary, or UTF-16 without a byte-order mark',
      'if it is text, specify its --encoding, for example utf-16le or utf-8',
    )
  return encoding ?? 'utf-8'
}

/** Decodes the first chunk, whose last character may be cut off. */
export const decodeHead = (head: Uint8Array, encoding: string): string => legacyHookDecode(head, encoding)

/** Returns a function that decodes the next chunk of a file, or flushes when called without one. It throws at an invalid byte. */
function decoderOf(encoding: string): (chunk?: Uint8Array) => string {
  const decoder = new TextDecoder(encoding, { fatal: true })
  return (chunk) => decoder.decode(chunk, { stream: chunk !== undefined })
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
      throw new HintedError(
        `line ${await findInvalidLine(chunks, encoding, decoded)} is not valid ${encoding}`,
        "specify the file's encoding; Excel in Western Europe and America saves CSV with --encoding windows-1252",
      )
    }
  }
  for await (const chunk of chunks()) {
    yield await decode(chunk)
    decoded += chunk.length
  }
  yield await decode()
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
 * Decoding with a code page never fails, so a UTF-8 file would be silently garbled, with Ã¼ for each ü.
 * @throws UsageError
 */
export async function refuseUtf8AsCodePage(
  chunks: Chunks,
  encoding: string,
  note: (text: string) => void,
): Promise<void> {
  if (encoding.startsWith('utf-') || !(await isUtf8BeyondAscii(chunks))) return
  if (!/^(?:gb|big5|euc-|shift_jis)/.test(encoding))
    throw new UsageError(`the file is UTF-8, not ${encoding}`, 'omit --encoding')
  // Short text in a double-byte encoding is often valid UTF-8 by chance.
  note(
    `the file is read as ${encoding}, but is also valid UTF-8: check its non-ASCII characters, or omit --encoding`,
  )
}

async function isUtf8BeyondAscii(chunks: Chunks): Promise<boolean> {
  const decoder = decoderOf('utf-8')
  const isValid = (chunk?: Uint8Array): boolean => {
    try {
      decoder(chunk)
      return true
    } catch {
      return false
    }
  }
  let isAllAscii = true
  for await (const chunk of chunks()) {
    if (!isValid(chunk)) return false
    isAllAscii &&= isAscii(chunk)
  }
  return !isAllAscii && isValid()
}
