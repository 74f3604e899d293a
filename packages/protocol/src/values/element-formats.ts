// Decodes the values in a native client's lists and hashes. A leader uses this too, so that it never pops a value that its client cannot read.

/** A byte order mark stays in the text, as in a Redis client. */
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Programs in other languages store 64-bit ids as plain digits, which `JSON.parse` would round. */
function refuseRounded(
  _key: string,
  value: unknown,
  { source = '' }: { readonly source?: string } = {},
): unknown {
  if (
    typeof value === 'number' &&
    !Number.isSafeInteger(value) &&
    /^-?\d+$/.test(source) &&
    String(value) !== source
  )
    throw new RangeError('a number would round this integer')
  return value
}

function parseJson(bytes: Uint8Array): unknown {
  const text = utf8.decode(bytes)
  // A reviver is slow, and no integer of fewer digits is rounded.
  return /\d{16}/.test(text) ? JSON.parse(text, refuseRounded) : JSON.parse(text)
}

/** Each function throws if the bytes do not have its format. */
export const elementFormats: {
  readonly json: (bytes: Uint8Array) => unknown
  readonly text: (bytes: Uint8Array) => string
} = {
  json: parseJson,
  text: (bytes) => utf8.decode(bytes),
}

export type ElementFormat = keyof typeof elementFormats

/** The code of the error with which `POPVALUE` leaves a value in its list. */
export const UNREADABLE_ELEMENT = 'UNREADABLE'
