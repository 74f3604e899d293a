// Reads a text file line by line, so that memory holds one line of text at a time.
import { isUtf8 } from 'node:buffer'
import { closeSync, openSync, readSync } from 'node:fs'
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'
import { LINE_BYTES_MAX, READ_CHUNK_BYTES } from '../limits.ts'
import { HistoryError } from './history-error.ts'

const NEWLINE = 0x0a

/** Calls `visit` with every line that is not blank, numbered from 1. */
export function readLines(path: string, visit: (text: string, line: number) => void): void {
  const file = openSync(path, 'r')
  try {
    const chunk = Buffer.allocUnsafe(READ_CHUNK_BYTES)
    const splitter = new LineSplitter(visit)
    let toUtf8: Transcoder | undefined
    for (;;) {
      const bytes = readSync(file, chunk, 0, chunk.length, null)
      if (bytes === 0) break
      toUtf8 ??= transcoderFor(chunk.subarray(0, bytes))
      splitter.push(toUtf8(chunk.subarray(0, bytes)))
    }
    splitter.end()
  } finally {
    closeSync(file)
  }
}

type Transcoder = (chunk: Buffer) => Buffer

/** Windows PowerShell saves redirected output as UTF-16, with a byte order mark. */
function transcoderFor(start: Buffer): Transcoder {
  if (start.toString('hex', 0, 2) === '1f8b')
    throw new HistoryError(1, null, 'the file is compressed; unpack it with gunzip')
  const encoding = getBOMEncoding(start) ?? 'utf-8'
  if (encoding === 'utf-8') return (chunk) => chunk
  const decoder = new TextDecoder(encoding)
  return (chunk) => Buffer.from(decoder.decode(chunk, { stream: true }))
}

/** Splits bytes into lines. A line may span several chunks. The caller may reuse a chunk once `push` returns. */
export class LineSplitter {
  readonly #visit: (text: string, line: number) => void
  #line = 0
  #started: Buffer[] = []
  #startedBytes = 0

  constructor(visit: (text: string, line: number) => void) {
    this.#visit = visit
  }

  push(bytes: Uint8Array): void {
    const chunk = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    let from = 0
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, from)) {
      this.#finish(chunk.subarray(from, end))
      from = end + 1
    }
    if (from === chunk.length) return
    this.#started.push(Buffer.from(chunk.subarray(from)))
    this.#startedBytes += chunk.length - from
    if (this.#startedBytes > LINE_BYTES_MAX) this.#tooLong()
  }

  end(): void {
    if (this.#startedBytes > 0) this.#finish(Buffer.alloc(0))
  }

  #finish(rest: Buffer): void {
    this.#line += 1
    const bytes = this.#startedBytes === 0 ? rest : Buffer.concat([...this.#started, rest])
    this.#started = []
    this.#startedBytes = 0
    if (bytes.length > LINE_BYTES_MAX) {
      this.#line -= 1
      this.#tooLong()
    }
    // All letters of a legacy encoding would become U+FFFD, and a read of the wrong value could pass.
    if (!isUtf8(bytes)) throw new HistoryError(this.#line, null, 'not valid UTF-8; save the file as UTF-8')
    if (bytes.includes(0))
      throw new HistoryError(
        this.#line,
        null,
        'contains NUL bytes; if the file is UTF-16 without a byte order mark, save it as UTF-8',
      )
    const decoded = bytes.toString()
    // Any line can begin with a byte order mark, because people concatenate the files of several clients.
    const text = decoded.startsWith('\uFEFF') ? decoded.slice(1) : decoded
    if (text.trim() !== '') this.#visit(text, this.#line)
  }

  #tooLong(): never {
    throw new HistoryError(this.#line + 1, null, `longer than ${LINE_BYTES_MAX} bytes`)
  }
}
