// A key with its length in front: `length u16 | key`.
import assert from 'node:assert/strict'
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import { limits } from '../limits.ts'

export function writeKey(writer: ByteWriter, key: Uint8Array): void {
  if (key.length === 0 || key.length > limits.storedKeyBytes)
    assert.fail(`key length out of range: ${key.length} bytes`)
  writer.u16(key.length, 'key length')
  writer.raw(key)
}

/** Returns a view of the reader's bytes, not a copy. */
export function readKey(reader: ByteReader): Uint8Array {
  const length = reader.u16()
  if (length === 0 || length > limits.storedKeyBytes) reader.fail('key length out of range')
  return reader.view(length)
}
