// Destroys sockets that may hold many buffered writes.

/** The subset of `Duplex` from `node:stream` that this module needs. Programs that use the client may lack Node's type definitions. */
interface Socket {
  readonly writableLength: number
  destroy(error?: Error): unknown
}

/**
 * Destroys a socket, which must have a listener for `error`. Without an error of ours, Node builds one with a stack trace for each buffered
 * write, which takes seconds for a client that has stopped reading (docs/correctness.md, rule 20).
 */
export function destroySocket(socket: Socket): void {
  socket.destroy(errorForWrites(socket))
}

/** Makes every `destroy` of the socket act as `destroySocket`. This is for sockets that a library destroys. */
export function shareErrorOnDestroy(socket: Socket): void {
  const destroy = socket.destroy.bind(socket)
  socket.destroy = (error) => destroy(error ?? errorForWrites(socket))
}

const errorForWrites = ({ writableLength }: Socket): Error | undefined =>
  writableLength > 0 ? new Error('the connection was closed with unsent data') : undefined
