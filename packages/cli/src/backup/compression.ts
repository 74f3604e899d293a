// Reads a backup that was compressed after it was made. The commands themselves never compress.
import path from 'node:path'
import { pipeline, Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { escapeLine } from '@quorate/inspection'
import { shellCommand } from '../bin-path.ts'
import type { CliContext } from '../context.ts'
import { BackupFileError } from './format.ts'

/** The first six bytes of a file identify its compression. */
export const MAGIC_BYTES = 6

const GZIP = '1f8b'
/** The name of each unsupported compression format, with its magic bytes in hex and a command that decompresses it. */
const UNSUPPORTED_FORMATS = [
  ['28b52ffd', 'zstd', 'zstd -dc'],
  ['fd377a585a00', 'xz', 'xz -dc'],
  ['425a68', 'bzip2', 'bzip2 -dc'],
  ['04224d18', 'lz4', 'lz4 -dc'],
  ['504b0304', 'zip', 'unzip -p'],
  ['377abcaf271c', '7-Zip', '7z e -so'],
] as const

/**
 * Returns the file's chunks, decompressed if its first bytes (`head`) indicate gzip.
 * @throws BackupFileError
 */
export function decompressed(
  head: Buffer,
  chunks: AsyncIterable<Buffer>,
  chunkBytes: number,
): AsyncIterable<Buffer> {
  const hex = head.toString('hex')
  if (hex.startsWith(GZIP)) return gunzipped(chunks, chunkBytes)
  const other = UNSUPPORTED_FORMATS.find(([magic]) => hex.startsWith(magic))
  if (other === undefined) return chunks
  const [, name, command] = other
  throw new BackupFileError(
    `the file is compressed with ${name}, and restore reads only gzip`,
    `decompress it first: ${command} FILE | quorate restore -`,
  )
}

async function* gunzipped(chunks: AsyncIterable<Buffer>, chunkSize: number): AsyncGenerator<Buffer> {
  // An error of either stream ends the iteration below, so the callback has nothing to do.
  const output = pipeline(
    Readable.from(chunks, { highWaterMark: 1 }),
    createGunzip({ chunkSize }),
    () => undefined,
  )
  try {
    yield* output
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    if (!code.startsWith('Z_')) throw error
    throw new BackupFileError(
      code === 'Z_BUF_ERROR' ? 'the backup is truncated' : `the backup is damaged: gzip reports "${message}"`,
      'use another backup, or copy the file again',
    )
  }
}

const compressorByExtension: Readonly<Record<string, string>> = {
  '.gz': 'gzip',
  '.gzip': 'gzip',
  '.tgz': 'gzip',
  '.zst': 'zstd',
  '.xz': 'xz',
  '.bz2': 'bzip2',
  '.lz4': 'lz4',
  '.br': 'brotli',
  '.zip': 'zip',
}

/** Warns if the name of a file that is about to be written promises compression. `command` writes to standard output instead. */
export function warnOfCompressedName({ err }: Pick<CliContext, 'err'>, file: string, command: string): void {
  const compressor = compressorByExtension[path.extname(file).toLowerCase()]
  if (compressor === undefined) return
  const pipe = `${command} | ${compressor} > ${shellCommand([file])}`
  err(
    `warning: ${escapeLine(`${file} will not be compressed, despite its name; to compress it, add your flags to: ${pipe}`)}\n`,
  )
}
