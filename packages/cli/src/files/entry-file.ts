// Opens an import file so that it can be read twice, and detects its format.
import type { Stats } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { HintedError, UsageError, interrupted } from '../exit-code.ts'
import type { CsvReadOptions } from './csv-reader.ts'
import type { Line } from './entry.ts'
import type { FormatName } from './format-options.ts'
import { type JsonReadOptions, readJsonLines } from './json-lines.ts'
import { refuseJsonDocument } from './kv-exports.ts'

export interface FileReadOptions extends CsvReadOptions, JsonReadOptions {
  /** If undefined, the format is detected from the first line. */
  readonly format?: FormatName | undefined
  readonly encoding?: string | undefined
}

export interface EntryFile {
  readonly bytes: number
  /**
   * Yields the file's lines in batches, from the beginning.
   * @throws HintedError for an error that affects more than one line.
   */
  lines(): AsyncIterable<readonly Line[]>
}

const CHUNK_BYTES = 65_536

/**
 * The caller must close the handle.
 * @throws UsageError if the file is not text, or is neither JSON lines nor CSV.
 */
export async function openEntryFile(
  handle: FileHandle,
  options: FileReadOptions,
  signal: AbortSignal,
): Promise<EntryFile> {
  // The tables of the encodings are large, so other commands do not load them.
  const { decodeChunks, decodeHead, encodingOf, refuseUtf8AsCodePage } = await import('./decode-file.ts')
  const stats = await handle.stat()
  const chunks = (): AsyncGenerator<Uint8Array> => chunksOf(handle, stats, signal)
  const { value: head = new Uint8Array(0) } = await chunks().next()
  const encoding = encodingOf(head, options.encoding)
  await refuseUtf8AsCodePage(chunks, encoding, options.note)
  const start = decodeHead(head, encoding).trimStart()
  if (options.format !== 'csv') refuseJsonDocument(start)
  // A leading brace alone does not imply JSON, because a CSV key may start with a hash tag such as {user7}.
  const format = options.format ?? (/^\{\s*(?:"|$)/.test(start) ? 'jsonl' : 'csv')
  const textChunks = (): AsyncGenerator<string> => decodeChunks(chunks, encoding)
  if (format === 'jsonl') {
    if (options.backslashEscapes)
      throw new UsageError(
        '--backslash-escapes applies only to CSV, but the file contains JSON lines',
        'psql -At and mysql --raw write JSON without further escapes',
      )
    return { bytes: stats.size, lines: () => readJsonLines(textChunks(), options) }
  }
  if (options.ignoreType)
    throw new UsageError(
      '--ignore-type applies only to JSON lines, but the file is CSV',
      'skip the column with a - in --columns, as in --columns key,-,value',
    )
  const { readCsv, usesQuotes } = await import('./csv-reader.ts')
  const quotes = options.quotes ?? (await usesQuotes(textChunks(), options))
  return { bytes: stats.size, lines: () => readCsv(textChunks(), { ...options, quotes }) }
}

/** Returns the file with the stored keys of a Redis database. */
export const withKeyPrefix = (file: EntryFile, prefix: Uint8Array): EntryFile => ({
  bytes: file.bytes,
  async *lines() {
    for await (const lines of file.lines())
      yield lines.map((line) =>
        line.key === null ? line : { ...line, key: Buffer.concat([prefix, line.key]) },
      )
  },
})

async function* chunksOf(
  handle: FileHandle,
  { size, mtimeMs }: Stats,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, undefined> {
  for (let at = 0; at < size;) {
    if (signal.aborted) throw interrupted()
    const { bytesRead, buffer } = await handle.read(Buffer.allocUnsafe(CHUNK_BYTES), 0, CHUNK_BYTES, at)
    // Fail if the file changes, because the second pass relies on the results of the first.
    const now = await handle.stat()
    if (bytesRead === 0 || now.size !== size || now.mtimeMs !== mtimeMs)
      throw new HintedError('the file changed while it was being read', 'import it again once it is complete')
    at += bytesRead
    yield buffer.subarray(0, bytesRead)
  }
}
