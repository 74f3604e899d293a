// The body of a `lock` section.
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import type { LockSection } from '../command/command.ts'
import { encodeLockValue, decodeLockValue } from '../command/lock.ts'
import { readKey, writeKey } from './key-codec.ts'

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
  writeKey(writer, section.key)
  writer.u16(value.length, 'value length')
  writer.raw(value)
}

export function readLock(reader: ByteReader): Omit<LockSection, 'kind' | 'group'> {
  const head = {
    epoch: reader.natural(),
    version: reader.natural(),
    hasExpired: reader.flag(),
    key: readKey(reader),
  }
  const value = reader.view(reader.u16())
  if (value.length === 0) return { ...head, claim: null }
  return { ...head, claim: decodeLockValue(value) ?? reader.fail('malformed lock value') }
}
