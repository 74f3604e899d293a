// Sends frames whose large values go to the socket without being copied (docs/correctness.md, "Buffers").
import assert from 'node:assert/strict'
import { concatParts, lengthOfParts } from '../bytes/allocate.ts'
import { limits } from '../limits.ts'

/** The bytes of one frame, whole or in consecutive parts. Other frames may share a part, so nobody may change it. */
export type FrameParts = Uint8Array | Uint8Array[]

interface FrameSink {
  send(frame: Uint8Array): void
  sendParts?(parts: readonly Uint8Array[]): void
}

/** Returns the length of the frame, and asserts that it is within the limit. */
export function sendFrame(connection: FrameSink, frame: FrameParts): number {
  const length = Array.isArray(frame) ? lengthOfParts(frame) : frame.length
  if (length > limits.frameBytes) assert.fail(`frame too large: ${length} bytes`)
  if (!Array.isArray(frame)) connection.send(frame)
  else if (connection.sendParts === undefined) connection.send(concatParts(frame))
  else connection.sendParts(frame)
  return length
}
