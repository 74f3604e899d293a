// Checks of every frame, in both directions.
import assert from 'node:assert/strict'
import { BadFrameError } from './bad-frame-error.ts'
import { limits } from './limits.ts'

/** Returns a frame that may be sent. Callers that fill frames cut them before: a longer one is a programming mistake. */
export function checkedFrame(frame: Uint8Array): Uint8Array {
  if (frame.length > limits.frameBytes) assert.fail(`frame too large: ${frame.length} bytes`)
  return frame
}

/** Returns a rare frame after its own decoder accepted it: a field beyond its limits shows here, and not at the other side. */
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
