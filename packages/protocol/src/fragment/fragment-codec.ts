// The `fragment` frame, which carries part of a payload that is too large for one frame (packages/protocol/README.md#fragments).
import { allocTransient } from '../bytes/allocate.ts'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { checkedFrame, frameTypeOf } from '../frame/length.ts'

/** The payload bytes in one fragment (512 KiB). A frame that follows a fragment waits at most 125 ms at the slowest assumed rate. */
export const FRAGMENT_BYTES = 524_288

/** `type u8 | transfer f64 | total u32 | offset u32 | headLength u16`. */
const HEADER_BYTES = 19

export interface Fragment {
  /** Numbers the payloads of one connection, so that the bytes of two payloads can never be joined. */
  readonly transfer: number
  readonly totalBytes: number
  readonly offset: number
  /** The frame to which the payload belongs, encoded with an empty payload. Empty unless `offset` is 0. */
  readonly head: Uint8Array
  /** Empty if the sender abandons the transfer. */
  readonly bytes: Uint8Array
}

export function encodeFragment(frameType: number, fragment: Fragment): Uint8Array {
  const { head, bytes } = fragment
  const writer = new ByteWriter(HEADER_BYTES + head.length)
  writer.u8(frameType, 'frame type')
  writer.positive(fragment.transfer, 'transfer')
  writer.u32(fragment.totalBytes, 'total length')
  writer.u32(fragment.offset, 'offset')
  writer.u16(head.length, 'head length')
  writer.raw(head)
  // The writer would copy the payload twice.
  const frame = allocTransient(writer.length + bytes.length)
  frame.set(bytes, writer.length)
  frame.set(writer.finish())
  return checkedFrame(frame)
}

/** Returns views of `frame`. Throws BadFrameError for a fragment that no correct sender would send. */
export function decodeFragment(frame: Uint8Array, totalBytesMax: number): Fragment {
  frameTypeOf(frame)
  const reader = new ByteReader(frame, 1)
  const transfer = reader.positive()
  const totalBytes = reader.u32()
  const offset = reader.u32()
  const head = reader.view(reader.u16())
  const bytes = reader.view(reader.remaining)
  if (totalBytes > totalBytesMax) reader.fail('fragmented payload too large')
  if (offset >= totalBytes || offset + bytes.length > totalBytes) reader.fail('fragment exceeds its payload')
  if ((offset === 0) !== head.length > 0) reader.fail('exactly the first fragment must have a head')
  if (offset === 0 && bytes.length === 0) reader.fail('the first fragment is empty')
  return { transfer, totalBytes, offset, head, bytes }
}
