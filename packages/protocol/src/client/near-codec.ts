// Encodes and decodes the frames that a near cache sends, and the notices that it receives in `replies` frames.
import assert from 'node:assert/strict'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { clientFrameTypes } from '../frame/types.ts'
import { limits } from '../limits.ts'
import type { NearFrame, NearNotice } from './near.ts'

/** The reply type codes of notices. They continue the numbering in `server-frame-codec.ts`. */
export const INVALIDATION = 6
export const RENEWED = 7
/** The maximum size of a notice, excluding its key: a type byte and three numbers. */
const NOTICE_BYTES = 25

export function encodeNearFrame(frame: NearFrame): Uint8Array {
  const writer = new ByteWriter(NOTICE_BYTES)
  writer.u8(clientFrameTypes[frame.type], 'frame type')
  switch (frame.type) {
    case 'renew':
      writer.positive(frame.renewal, 'renewal')
      writer.natural(frame.reads, 'reads')
      break
    case 'invalidationAck':
      writer.positive(frame.upTo, 'upTo')
      break
    case 'release':
      assert.ok(
        frame.holders.length <= limits.releasedHolders,
        `too many holders in one release frame: ${frame.holders.length}`,
      )
      writer.u16(frame.holders.length, 'holders')
      for (const holder of frame.holders) writer.positive(holder, 'holder')
  }
  return writer.finish()
}

export function decodeNearFrame(bytes: Uint8Array): NearFrame {
  const reader = new ByteReader(bytes, 1)
  const frame = readNearFrame(bytes[0], reader)
  reader.end()
  return frame
}

function readNearFrame(typeByte: number | undefined, reader: ByteReader): NearFrame {
  if (typeByte === clientFrameTypes.renew)
    return { type: 'renew', renewal: reader.positive(), reads: reader.natural() }
  if (typeByte === clientFrameTypes.invalidationAck)
    return { type: 'invalidationAck', upTo: reader.positive() }
  const length = reader.u16()
  if (length > limits.releasedHolders) reader.fail('number of holders out of range')
  return { type: 'release', holders: Array.from({ length }, () => reader.positive()) }
}

export const noticeBytesMax = (notice: NearNotice): number =>
  NOTICE_BYTES + (notice.type === 'invalidation' ? (notice.key?.length ?? 0) : 0)

export function writeNotice(writer: ByteWriter, notice: NearNotice): void {
  if (notice.type === 'renewed') {
    writer.u8(RENEWED, 'reply type')
    writer.positive(notice.renewal, 'renewal')
    writer.positive(notice.holder, 'holder')
    writer.natural(notice.leaderTime, 'leaderTime')
    return
  }
  const { key } = notice
  if (key !== null && (key.length === 0 || key.length > limits.storedKeyBytes))
    assert.fail(`key length out of range: ${key.length} bytes`)
  writer.u8(INVALIDATION, 'reply type')
  writer.positive(notice.number, 'number')
  writer.positive(notice.holder, 'holder')
  writer.u16(key?.length ?? 0, 'key length')
  if (key !== null) writer.raw(key)
}

/** Reads a notice whose type byte has already been read. */
export function readNotice(reader: ByteReader, type: typeof INVALIDATION | typeof RENEWED): NearNotice {
  const number = reader.positive()
  const holder = reader.positive()
  if (type === RENEWED) return { type: 'renewed', renewal: number, holder, leaderTime: reader.natural() }
  const length = reader.u16()
  if (length > limits.storedKeyBytes) reader.fail('key length out of range')
  return { type: 'invalidation', number, holder, key: length === 0 ? null : reader.copy(length) }
}
