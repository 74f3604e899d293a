/**
 * Received bytes violate the wire format. This package's decoders throw no other error. The receiver closes the connection, or refuses a
 * bad section as `BAD_FRAME` (not done).
 */
export class BadFrameError extends Error {
  override readonly name = 'BadFrameError'
  readonly code = 'BAD_FRAME'
}
