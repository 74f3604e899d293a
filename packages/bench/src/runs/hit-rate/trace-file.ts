// Reads an access trace: a text file with one key on each line, plain or compressed with gzip.
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'
import { HarnessUsageError } from '@quorate/harness'

/** The accesses in their order. Keys are numbered from 0 by their first access. */
export type Trace = Int32Array

/** The first bytes of the formats in which public traces also come, and which Node cannot unpack. */
const ARCHIVES = { xz: '\xfd7zXZ\0', zstd: '\x28\xb5\x2f\xfd', bzip2: 'BZh91AY', zip: 'PK\x03\x04' }
const GZIP = '\x1f\x8b'
/** Matches the control characters of ASCII, except the tab. */
const CONTROL = /[^\t -~\x80-\u{10ffff}]/u

/** @throws a `HarnessUsageError` that names the file and the cause. */
export function readTrace(file: string, accessesMax: number): Trace {
  try {
    return parseTrace(readFileSync(file), accessesMax)
  } catch (error) {
    throw new HarnessUsageError(`cannot read ${file}: ${(error as Error).message}`)
  }
}

/** Ignores empty lines, and spaces around a key. */
export function parseTrace(file: Buffer, accessesMax: number = Infinity): Trace {
  const numbers = new Map<string, number>()
  const accesses: number[] = []
  let lineNumber = 0
  for (const [, line = ''] of decode(unpack(file)).matchAll(/([^\r\n]*)(?:\r*\n|\r|$)/g)) {
    if (accesses.length >= accessesMax) break
    lineNumber += 1
    // `trim` also removes the byte-order mark of a file that was appended to another, and old editors end a file with Ctrl-Z.
    const key = line.trim()
    if (key === '' || key === '\x1a') continue
    if (CONTROL.test(key))
      throw new Error(
        `line ${lineNumber} has a control character; convert a binary trace to one key on each line, and UTF-16 without a byte-order mark to UTF-8`,
      )
    if (!numbers.has(key)) numbers.set(key, numbers.size)
    accesses.push(numbers.get(key) ?? 0)
  }
  if (accesses.length === 0) throw new Error('it has no keys')
  if (numbers.size === accesses.length)
    throw new Error('no key occurs twice; if the lines also have a time or other columns, keep only the key')
  return Int32Array.from(accesses)
}

const startsWith = (bytes: Buffer, start: string): boolean =>
  bytes.toString('latin1', 0, start.length) === start

function unpack(file: Buffer): Buffer {
  for (const [format, start] of Object.entries(ARCHIVES))
    if (startsWith(file, start)) throw new Error(`it is packed with ${format}; unpack it, or use gzip`)
  if (!startsWith(file, GZIP)) return file
  try {
    return gunzipSync(file)
  } catch (cause) {
    throw new Error(`gzip cannot unpack it: ${(cause as Error).message}`, { cause })
  }
}

function decode(bytes: Buffer): string {
  const encoding = getBOMEncoding(bytes) ?? 'utf-8'
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause
    throw new Error(`it is not valid ${encoding}; save it as UTF-8, with one key on each line`, { cause })
  }
}
