// Encodes and decodes `readRound` and its answer, with which a node confirms its leadership for waiting reads between heartbeats.
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { peerFrameTypes } from '../frame/types.ts'
import type { ReadRound, ReadRoundAnswer } from './peer-frame.ts'

/** `type u8`, two f64, and in an answer `confirms u8`. */
const FRAME_BYTES_MAX = 18

export function encodeReadRound(frame: ReadRound | ReadRoundAnswer): Uint8Array {
  const writer = new ByteWriter(FRAME_BYTES_MAX)
  writer.u8(peerFrameTypes[frame.type], 'frame type')
  writer.positive(frame.round, 'round')
  writer.natural(frame.setNumber, 'setNumber')
  if (frame.type === 'readRoundAnswer') writer.flag(frame.confirms)
  return writer.finish()
}

export function decodeReadRound(bytes: Uint8Array): ReadRound | ReadRoundAnswer {
  const reader = new ByteReader(bytes)
  const isAnswer = reader.u8() === peerFrameTypes.readRoundAnswer
  const round = reader.positive()
  const setNumber = reader.natural()
  const frame: ReadRound | ReadRoundAnswer = isAnswer
    ? { type: 'readRoundAnswer', round, setNumber, confirms: reader.flag() }
    : { type: 'readRound', round, setNumber }
  reader.end()
  return frame
}
