// Converts the values of lists and hashes. Unlike the value of a key, an integer goes through the codec too.
import { bufferOf, type ElementFormat, elementFormats, QuorateError } from '@quorate/protocol'
import { type Codec, valueInvalid } from '../values/codec.ts'
import { encodedBy, resolveCodec } from '../values/value.ts'

export interface ElementCodec {
  /** Null unless a leader can check the bytes. */
  readonly format: ElementFormat | null
  /** @throws QuorateError `VALUE_INVALID`, `not-done`. */
  encode(value: unknown): Buffer
  /** @throws QuorateError `VALUE_INVALID`, `not-done`. */
  decode(bytes: Buffer): unknown
}

const hints = {
  json: "if a Redis client has stored plain strings, open the collection with { codec: 'text' }",
  text: "if the values are binary, open the collection with { codec: 'raw' }",
  other: 'open the collection with the codec that has written it',
} as const

export function unreadableElement(format: ElementFormat | null, cause?: unknown): QuorateError {
  const what =
    format === null
      ? 'cannot be decoded with this codec'
      : `is not ${format === 'json' ? 'JSON that JavaScript can represent' : 'UTF-8'}`
  return new QuorateError('VALUE_INVALID', 'not-done', `a value in the collection ${what}`, {
    hint: hints[format ?? 'other'],
    ...(cause !== undefined && { cause }),
  })
}

function elementCodec(
  format: ElementFormat | null,
  encode: ElementCodec['encode'],
  decode: ElementCodec['decode'],
): ElementCodec {
  return {
    format,
    encode,
    decode: (bytes) => {
      try {
        return decode(bytes)
      } catch (cause) {
        throw unreadableElement(format, cause)
      }
    },
  }
}

const json = resolveCodec('json')

function encodeJson(value: unknown): Buffer {
  try {
    return bufferOf(encodedBy(json, value))
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error
    // The usual advice is about classes, which JSON does not use.
    throw new QuorateError(error.code, error.outcome, error.message, {
      hint: "store what JSON can represent, or open the collection with { codec: 'msgpack' }",
      ...(error.cause !== undefined && { cause: error.cause }),
    })
  }
}

export const jsonElements: ElementCodec = elementCodec('json', encodeJson, elementFormats.json)

export const textElements: ElementCodec = elementCodec(
  'text',
  (value) => {
    if (typeof value === 'string' && value.isWellFormed()) return Buffer.from(value)
    throw valueInvalid(
      'anything but a well-formed string with the codec text',
      '',
      'use the default codec, which is JSON',
    )
  },
  elementFormats.text,
)

/** The copies are needed because a codec may reuse its output, and may return a view of its input, which a transaction reads again. */
export const elementsWith = (writer: Codec, reader: Codec): ElementCodec =>
  elementCodec(
    null,
    (value) => Buffer.from(encodedBy(writer, value)),
    (bytes) => reader.decode(new Uint8Array(bytes)),
  )
