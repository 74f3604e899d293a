// The body of a `lock` section.
import assert from 'node:assert/strict'
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import type { LockSection } from '../command.ts'
import { limits } from '../limits.ts'
import { encodeLockValue, decodeLockValue } from '../lock.ts'

/** `epoch f64 | version f64 | hasExpired u8 | keyLength u16 | valueLength u16`. */
const FIXED_BYTES = 21

const valueOf = ({ claim }: LockSection): Uint8Array =>
  claim === null ? new Uint8Array(0) : encodeLockValue(claim)

export const lockBodyBytes = (section: LockSection): number =>
  FIXED_BYTES + section.key.length + valueOf(section).length

export function writeLock(writer: ByteWriter, section: LockSection): void {
  const value = valueOf(section)
  writer.natural(section.epoch, 'epoch')
  writer.natural(section.version, 'version')
  writer.flag(section.hasExpired)
  writeLockKey(writer, section.key)
  writer.u16(value.length, 'value length')
  writer.raw(value)
}

export function readLock(reader: ByteReader): Omit<LockSection, 'kind' | 'group'> {
  const head = {
    epoch: reader.natural(),
    version: reader.natural(),
    hasExpired: reader.flag(),
    key: readLockKey(reader),
  }
  const value = reader.view(reader.u16())
  if (value.length === 0) return { ...head, claim: null }
  return { ...head, claim: decodeLockValue(value) ?? reader.fail('malformed lock value') }
}

export function writeLockKey(writer: ByteWriter, key: Uint8Array): void {
  if (key.length === 0 || key.length > limits.keyBytes)
    assert.fail(`key length out of range: ${key.length} bytes`)
  writer.u16(key.length, 'key length')
  writer.raw(key)
}

/** Returns a view of the reader's bytes, not a copy. */
export function readLockKey(reader: ByteReader): Uint8Array {
  const length = reader.u16()
  if (length === 0 || length > limits.keyBytes) reader.fail('key length out of range')
  return reader.view(length)
}
