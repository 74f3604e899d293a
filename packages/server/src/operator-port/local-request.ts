// Detects requests from the local machine. If tokens are disabled, only local requests may see keys and clients, because the operator port
// may be more widely reachable than the client port.
import type { IncomingMessage } from 'node:http'

/** A request with forwarding headers came through a proxy, so it is not treated as local. */
export function isLocalRequest({ socket, headers }: Pick<IncomingMessage, 'socket' | 'headers'>): boolean {
  const isForwarded = headers['x-forwarded-for'] !== undefined || headers.forwarded !== undefined
  return !isForwarded && /^(?:::ffff:)?127\.|^::1$/.test(socket.remoteAddress ?? '')
}
