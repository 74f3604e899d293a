// Reads certificates and keys as people have them: PEM text, or the path of a file that holds it.
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { messageOf, type PemSource } from '@quorate/runtime'

export interface Pem {
  /** What people are told: the path, or that it was given as text. */
  readonly label: string
  readonly text: string
}

/** @throws RangeError for a file that cannot be read, or that holds something else. */
export function readPem(source: PemSource, what: string): Pem {
  const isText = typeof source !== 'string' || isPem(source)
  const label = isText ? `the ${what} that was given as text` : source
  const text = isText ? textOf(source) : textOf(readFile(source, what))
  if (!isPem(text)) throw new RangeError(`${label} is not a ${what} in PEM format (no -----BEGIN line)`)
  return { label, text }
}

/** Returns the certificates of a text, each as PEM. Text between them is a comment, as OpenSSL writes it. */
export const certificatesIn = (text: string): readonly string[] =>
  text.match(
    /-----BEGIN (?:X509 |TRUSTED )?CERTIFICATE-----[^-]*-----END (?:X509 |TRUSTED )?CERTIFICATE-----/g,
  ) ?? []

const isPem = (text: string): boolean => text.includes('-----BEGIN ')

function readFile(path: string, what: string): Uint8Array {
  try {
    return readFileSync(path)
  } catch (error) {
    throw new RangeError(`cannot read the ${what}: ${messageOf(error)}`, { cause: error })
  }
}

/** OpenSSL knows no byte-order mark, and no UTF-16, as older shells of Windows write it. */
function textOf(source: PemSource): string {
  if (typeof source === 'string') return source.replace(/^\uFEFF/, '')
  if (source[0] === DER_SEQUENCE) return fromDer(source)
  return new TextDecoder(source[0] === 0xff && source[1] === 0xfe ? 'utf-16le' : 'utf-8').decode(source)
}

/** The first byte of a certificate in DER form (X.690, 8.9), as authorities on Windows export it. No PEM text begins with it. */
const DER_SEQUENCE = 0x30

function fromDer(bytes: Uint8Array): string {
  try {
    return new X509Certificate(bytes).toString()
  } catch {
    return ''
  }
}
