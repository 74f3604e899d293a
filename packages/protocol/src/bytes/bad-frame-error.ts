/**
 * Thrown when received bytes violate the wire format. This package's decoders throw no other error. The receiver closes the connection,
 * unless only one section of a frame is bad: that section is refused with `BAD_FRAME` and has no effect.
 */
export class BadFrameError extends Error {
  override readonly name = 'BadFrameError'
  readonly code = 'BAD_FRAME'
}
