/** Thrown when a checkpoint or row contains bytes that this package would never write. The replica must not use that data. */
export class BadStateError extends Error {
  override readonly name = 'BadStateError'
}
