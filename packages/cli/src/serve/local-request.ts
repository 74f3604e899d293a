// Tells requests from this machine. Without tokens only these are told of keys and clients: more people may reach the port for operators than
// that for clients.
import type { IncomingMessage } from 'node:http'

/** A proxy that says for whom it asks is no program of this machine. */
export function isLocalRequest({ socket, headers }: Pick<IncomingMessage, 'socket' | 'headers'>): boolean {
  const isForwarded = headers['x-forwarded-for'] !== undefined || headers.forwarded !== undefined
  return !isForwarded && /^(?:::ffff:)?127\.|^::1$/.test(socket.remoteAddress ?? '')
}
