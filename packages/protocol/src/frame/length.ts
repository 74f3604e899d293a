// Checks that apply to every frame, sent or received.
import assert from 'node:assert/strict'
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import { limits } from '../limits.ts'

/**
 * Asserts that a frame is within the size limit, and returns it. Callers must split their data beforehand, so an oversized frame is a bug.
 */
export function checkedFrame(frame: Uint8Array): Uint8Array {
  if (frame.length > limits.frameBytes) assert.fail(`frame too large: ${frame.length} bytes`)
  return frame
}

/**
 * Verifies a frame by decoding it, so that an out-of-range field fails at the sender rather than the receiver. Used for infrequent frames.
 */
export function decodableFrame(frame: Uint8Array, decode: (bytes: Uint8Array) => unknown): Uint8Array {
  try {
    decode(checkedFrame(frame))
  } catch (error) {
    if (error instanceof BadFrameError) assert.fail(`encoded frame cannot be decoded: ${error.message}`)
    throw error
  }
  return frame
}

/** Returns the first byte of a received frame. */
export function frameTypeOf(bytes: Uint8Array): number {
  if (bytes.length > limits.frameBytes) throw new BadFrameError(`frame too large: ${bytes.length} bytes`)
  const [type] = bytes
  if (type === undefined) throw new BadFrameError('empty frame')
  return type
}
