// Reads certificates and keys that are given either as PEM text or as a file path.
import { X509Certificate } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { decodeText, messageOf, type PemSource } from '@quorate/runtime'

export interface Pem {
  /** Identifies the source in error messages: the file path, or a note that the PEM was given as text. */
  readonly label: string
  readonly text: string
}

/** @throws RangeError if the file cannot be read or is not in PEM format. */
export function readPem(source: PemSource, what: string): Pem {
  const isText = typeof source !== 'string' || isPem(source)
  const label = isText ? `the ${what} that was given as text` : source
  const text = textOf(isText ? source : readFile(source, what), label)
  if (!isPem(text)) throw new RangeError(`${label} is not a ${what} in PEM format (no -----BEGIN line)`)
  return { label, text }
}

/** Splits PEM text into individual certificates. Ignores the text between them, such as the comments that OpenSSL writes. */
export const certificatesIn = (text: string): readonly string[] =>
  text.match(
    /-----BEGIN (?:X509 |TRUSTED )?CERTIFICATE-----[^-]*-----END (?:X509 |TRUSTED )?CERTIFICATE-----/g,
  ) ?? []

const isPem = (text: string): boolean => text.includes('-----BEGIN ')

/** The shortest private key, an Ed25519 key, has this many characters in base64. */
const KEY_LENGTH_MIN = 64

/** Returns true if a value that should be a path may be a key itself, so that no output may repeat it. No key ends like `.pem`. */
export const mayBeKey = (path: string): boolean =>
  isPem(path) || (path.length >= KEY_LENGTH_MIN && !/\.\w{1,8}$/.test(path) && !existsSync(path))

function readFile(path: string, what: string): Uint8Array {
  // The error of the file system would repeat the value, in its message and in its `path`.
  if (mayBeKey(path))
    throw new RangeError(
      `cannot read the ${what}: the value is neither PEM text nor the path of a readable file; if it is base64, decode it first`,
    )
  try {
    return readFileSync(path)
  } catch (error) {
    throw new RangeError(`cannot read the ${what}: ${messageOf(error)}`, { cause: error })
  }
}

/**
 * Converts the source to text that OpenSSL accepts. OpenSSL supports neither byte-order marks nor the UTF-16 that older Windows shells
 * write.
 */
function textOf(source: PemSource, label: string): string {
  if (typeof source === 'string') return source.replace(/^\uFEFF/, '')
  if (source[0] === DER_SEQUENCE) return fromDer(source)
  try {
    return decodeText(source)
  } catch (error) {
    throw new RangeError(`${label} is not in PEM format: ${messageOf(error)}`, { cause: error })
  }
}

/** The first byte of a DER-encoded certificate (X.690, 8.9), the format that Windows CAs export. PEM text never starts with this byte. */
const DER_SEQUENCE = 0x30

function fromDer(bytes: Uint8Array): string {
  try {
    return new X509Certificate(bytes).toString()
  } catch {
    return ''
  }
}
