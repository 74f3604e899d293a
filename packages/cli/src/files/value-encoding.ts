// Decodes a value that its line declares as base64 or hex, in a member or column of its own (docs/operations/files.md, "Other stores").
import { AmbiguousEntryError, InvalidEntryError, quoted } from './entry.ts'
import { booleanOf, isMissing, type RawFields, textOf } from './fields.ts'

/**
 * Returns null unless the text is base64 with padding. It re-encodes to validate, because Node silently skips invalid characters. Newlines
 * are allowed, because PostgreSQL and MySQL wrap base64 at 76 characters. `Uint8Array.fromBase64` also skips spaces, so it would take some
 * sentences for base64, and it is several times slower on short values.
 */
export function decodeBase64(text: string): Buffer | null {
  const bytes = Buffer.from(text, 'base64')
  return bytes.toString('base64') === text.replaceAll('\n', '') ? bytes : null
}

const decoders = {
  base64: decodeBase64,
  base64url: (text: string): Buffer | null => {
    const bytes = Buffer.from(text, 'base64url')
    return bytes.toString('base64url') === text.replace(/={1,2}$/, '') ? bytes : null
  },
  hex: (text: string): Buffer | null => {
    const bytes = Buffer.from(text, 'hex')
    return bytes.length * 2 === text.length ? bytes : null
  },
}
type Encoding = keyof typeof decoders

/**
 * Returns the bytes of the value, or null if the line declares no encoding of bytes.
 * @throws InvalidEntryError
 */
export function declaredBytesOf(given: RawFields, warn: (message: string) => void): Uint8Array | null {
  const encoding = encodingOf(given, warn)
  if (encoding === null) return null
  const bytes = typeof given.value === 'string' ? decoders[encoding](given.value) : null
  if (bytes === null)
    throw new InvalidEntryError(
      `the line says that its value is ${encoding}, but ${quoted(textOf(given.value))} is not`,
    )
  return bytes
}

/** Other contents only cause a warning, because a user's own rows may have data under these names, such as a file's character set. */
function encodingOf({ base64, encoding }: RawFields, warn: (message: string) => void): Encoding | null {
  if (!isMissing(base64)) {
    const isBase64 = booleanOf(base64)
    if (isBase64 === true) return 'base64'
    if (isBase64 === null) warn('the field "base64" is ignored unless it is true or false')
  }
  if (isMissing(encoding)) return null
  const name = textOf(encoding)
    .toLowerCase()
    .replaceAll(/[\s_-]/g, '')
  if (Object.hasOwn(decoders, name)) return name as Encoding
  if (/base\d\d|b64/.test(name))
    throw new AmbiguousEntryError(
      `the encoding ${quoted(textOf(encoding))} is not known`,
      'write the values in base64, base64url or hex, or remove the field to import them as they are',
    )
  if (name !== 'utf8') warn(`the encoding ${quoted(textOf(encoding))} is ignored`)
  return null
}
