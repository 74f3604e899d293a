// The body of a `lock` section.
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import type { LockSection } from '../command/command.ts'
import { decodeLockValue, encodeLockValue, lockValueBytes } from '../values/lock-value.ts'
import type { GroupId } from '../identity.ts'
import { readKey, writeKey } from './key-codec.ts'

/** `epoch f64 | version f64 | hasExpired u8 | keyLength u16 | valueLength u16`. */
const FIXED_BYTES = 21

export const lockBodyBytes = ({ key, claim }: LockSection): number =>
  FIXED_BYTES + key.length + (claim === null ? 0 : lockValueBytes(claim))

export function writeLock(writer: ByteWriter, section: LockSection): void {
  const value = section.claim === null ? new Uint8Array(0) : encodeLockValue(section.claim)
  writer.natural(section.epoch, 'epoch')
  writer.natural(section.version, 'version')
  writer.flag(section.hasExpired)
  writeKey(writer, section.key)
  writer.u16(value.length, 'value length')
  writer.raw(value)
}

export function readLock(reader: ByteReader, group: GroupId): LockSection {
  const epoch = reader.natural()
  const version = reader.natural()
  const hasExpired = reader.flag()
  const key = readKey(reader)
  const value = reader.view(reader.u16())
  const claim = value.length === 0 ? null : (decodeLockValue(value) ?? reader.fail('malformed lock value'))
  return { kind: 'lock', group, epoch, version, hasExpired, key, claim }
}
